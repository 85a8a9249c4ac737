// The Overview's charts, backups and verification: first as the servers report them, then with
// responses for states that take hours to reach.

import assert from 'node:assert/strict';
import { browse, check } from './browser.mjs';

const end = 1_800_000_000; // 08:00 UTC.
const time = (ago) => new Date(Date.now() - ago * 1000).toISOString();
const point = (n) => ({
  UnixTime: end - n * 10,
  WritesPerSecond: 400 - n,
  ...(n < 300 && { LatencyP50Ms: 2, LatencyP99Ms: 40 }),
  BlockingQueries: 12,
  Streams: 0,
  EtcdWatches: 30,
  ZooKeeperWatches: 0,
  HasLeader: n !== 201,
  Leader: n === 201 ? '' : 'server-2',
  LeaderChanges: Number(n === 200),
  ChecksWarning: 1,
  ChecksCritical: n < 50 ? 3 : 0,
});
const reports = {
  'recent-metrics': {
    IntervalSeconds: 10,
    UnixTime: end,
    Points: Array.from({ length: 360 }, (_, n) => 359 - n)
      .filter((n) => n < 25 || n > 35)
      .map(point),
    Unanswered: [{ Node: 'server-9', Error: 'connection refused' }],
  },
  backup: {
    Enabled: true,
    Schedule: { Destination: `s3://${'long'.repeat(20)}`, Interval: '6h', Retain: 28 },
    Last: { Time: time(50_400), Server: 'server-2', Bytes: 2e6 },
    AgeSeconds: 50_400,
    Overdue: true,
    RestorableUntil: time(40_000),
    Restorable: [
      { From: time(90_000), Until: time(80_000) },
      { From: time(70_000), Until: time(40_000) },
    ],
    Running: { Phase: 'uploading', DoneBytes: 1e6 },
    Error: 'AccessDenied',
  },
  verification: {
    Interval: '24h0m0s',
    Last: {
      Result: 'differed',
      Servers: [{ ID: '1', Name: 'server-1', Status: 'differs', Ranges: [{ Table: 'kv' }] }],
    },
    EndedAt: time(60),
    Summary: 'server-1 differs in kv.',
    Advice: 'Check its disk.',
    NextAt: time(-86_000),
  },
};

await browse({ timezoneId: 'UTC' }, async (page, open) => {
  const chart = (name) => page.getByRole('slider', { name });
  const reads = (name, text) => chart(name).and(page.locator(`[aria-valuetext$="${text}"]`));
  await reads('Failing checks', 'Warning 1, Critical 3').waitFor();
  await page.locator('.safety').getByText('conclave backup schedule -to').waitFor();
  await page.locator('.safety').getByText('conclave operator verify').waitFor();

  await open('#/services');
  await page.locator('.row-link').first().waitFor();
  const states = await page.locator('.row-link .state .state').evaluateAll((all) => {
    return all.map((one) =>
      ['critical', 'warning', 'passing'].findIndex((s) => one.matches(`.${s}`)),
    );
  });
  assert.deepEqual(states, states.toSorted());
  assert.deepEqual([states[0], states.at(-1)], [1, 2], 'services fail, but none is down');

  for (const [name, json] of Object.entries(reports)) {
    await page.route(`**/v1/operator/${name}`, (route) => route.fulfill({ json }));
  }
  await open('#/');
  await reads('Writes per second', 'AM: 400').waitFor();
  await reads('Watchers', 'Blocking queries 12, etcd 30').waitFor();
  await reads('Leader changes', '1 change in total · server-2 leads').waitFor();
  await page.getByText('server-9 did not answer (connection refused)').waitFor();
  const card = (name) => page.locator(`[aria-labelledby=${name}]`);
  await card('backups').getByText('Overdue').waitFor();
  await card('backups').getByText('14 hours ago').waitFor();
  await card('backups').getByText(' – ').nth(1).waitFor();
  await card('verification').getByText('A replica differed').waitFor();
  await card('verification').getByText('server-1').waitFor();
  const path = await chart('Writes per second').locator('.series').getAttribute('d');
  assert.equal(path.split('M').length - 1, 2, 'the line is interrupted at the gap');

  for (const [key, ago, name, text] of [
    ['ArrowLeft', 10, 'Writes per second', '399'],
    ['ArrowRight', 0, 'Write latency', 'p50 2 ms, p99 40 ms'],
    ['PageDown', 300, 'Failing checks', 'No data'],
    ['Home', 3590, 'Write latency', 'p50 –, p99 –'],
  ]) {
    await chart('Writes per second').press(key);
    await reads(name, text).waitFor();
    assert.equal(await chart(name).getAttribute('aria-valuenow'), String(end - ago));
  }
  const { width } = await chart('Watchers').boundingBox();
  await chart('Watchers').hover({ position: { x: width / 2, y: 10 } });
  await page
    .getByText(/^7:(29|30):\d0\sAM$/)
    .first()
    .waitFor();

  await page.setViewportSize({ width: 360, height: 740 });
  await page.emulateMedia({ colorScheme: 'dark' });
  await check(page, 'the overview on a phone');
});
