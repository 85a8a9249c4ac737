// Bulk and operator actions: key export and import, snapshots, maintenance, leadership transfer.

import assert from 'node:assert/strict';
import { browse, until } from './browser.mjs';

await browse({ acceptDownloads: true }, async (page, open) => {
  const read = (path) => page.evaluate(async (to) => (await fetch(to)).json(), path);
  const put = (path, body) =>
    page.evaluate(([to, what]) => fetch(to, { method: 'PUT', body: what }), [path, body]);
  const press = (name) => page.getByRole('button', { name }).click();
  const confirm = (name) => page.getByRole('dialog').getByRole('button', { name }).click();
  const saved = async (name) => {
    const [download] = await Promise.all([page.waitForEvent('download'), press(name)]);
    return download.path();
  };
  const choose = (path) => page.locator('input[type=file]').setInputFiles(path);

  await open('#/keys/billing/');
  const before = await read('/v1/kv/billing/?recurse');
  const keys = await saved('Export');
  await press('Delete');
  await confirm('Delete 3 keys');
  await page.getByText('Deleted billing/.').waitFor();
  await choose(keys);
  await confirm('Import');
  await page.getByText('3 keys imported.').waitFor();
  const after = await read('/v1/kv/billing/?recurse');
  const values = (list) => list.map(({ Key, Value }) => [Key, Value]);
  assert.deepEqual(values(after), values(before));

  await open('#/operations');
  const settings = page.locator('h3:text-is("max_query_time") + dl');
  await settings.filter({ hasText: /5m0s.*10m0s.*10m0s/s }).waitFor();
  const own = page.getByRole('row', { name: /^127\.0\.0\.1 / });
  await page.getByLabel('Sort by').selectOption('requests');
  await own.getByRole('button', { name: 'Limit' }).click();
  await page.getByLabel('Percent of one core').fill('100');
  await confirm('Limit');
  await page.getByText('127.0.0.1 is limited to 100% of a core until').waitFor();
  await press('Lift the limit');
  await confirm('Lift the limit');
  await page.getByText('127.0.0.1 is limited').waitFor({ state: 'hidden' });
  assert.deepEqual((await read('/v1/operator/clients')).Limits, []);

  const snapshot = await saved('Download a snapshot');
  await put('/v1/kv/deploy/current', 'after the snapshot');
  await choose(snapshot);
  await page.getByLabel('To continue').fill('restore');
  await confirm('Restore from a file');
  await page.getByText('Restored the cluster from').waitFor();
  const [restored] = await read('/v1/kv/deploy/current');
  assert.equal(atob(restored.Value), 'v2.14.3');

  const leader = await read('/v1/status/leader');
  await press('Transfer leadership');
  await confirm('Transfer leadership');
  await until(async () => !['', leader].includes(await read('/v1/status/leader')));

  const { Config } = await read('/v1/agent/self');
  await put('/v1/agent/service/register', JSON.stringify({ Name: 'mine', ID: 'mine-1' }));
  await open(`#/services/mine/${Config.NodeName}/mine-1`);
  await page.getByText('xDS leaves it out: it has no port.').waitFor();
  await press('Start maintenance');
  await page.getByLabel('Reason').fill('new disk');
  await confirm('Start maintenance');
  await page.getByText('new disk').first().waitFor();
  await press('End maintenance');
  await confirm('End maintenance');
  await page.getByRole('button', { name: 'Start maintenance' }).waitFor();
  await press('Deregister');
  await confirm('Deregister');
  await page.getByText('This instance no longer exists').waitFor();

  const Service = {
    Service: 'far',
    Address: 'db.example',
    Ports: [{ Name: 'sql', Port: 5432, Default: true }],
    Locality: { Zone: 'east' },
  };
  await put('/v1/catalog/register', JSON.stringify({ Node: 'far', Address: '::1', Service }));
  await open('#/services/far/far/far');
  for (const text of ['its address is not an IP address', 'sql 5432', 'east: 1 of 1 healthy']) {
    await page.getByText(text).waitFor();
  }
  await page.getByText('use all zones with xDS').waitFor();
  await put(
    '/v1/catalog/register',
    JSON.stringify({
      Node: 'far',
      Address: '::1',
      Service: { ...Service, Meta: { 'panic-mode': 'true' } },
      Check: { Name: 'sql', ServiceID: 'far', Status: 'critical' },
    }),
  );
  await page.getByText('gets traffic although it is critical').waitFor();
  // Other scenarios count the failing checks of this cluster.
  await put('/v1/catalog/deregister', JSON.stringify({ Node: 'far', CheckID: 'sql' }));
});
