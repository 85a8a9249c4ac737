// Takes the screenshots of docs/images, and saves them in the folder that the last argument names.

import { browse } from './browser.mjs';

const folder = process.argv.at(-1);

await browse({ viewport: { width: 1180, height: 764 }, timezoneId: 'UTC' }, async (page, open) => {
  const save = (name) => page.screenshot({ path: `${folder}/${name}.png`, animations: 'disabled' });

  await page.getByText('problems need attention').waitFor();
  await page.getByRole('slider', { name: 'Writes per second' }).waitFor();
  for (const name of ['etcd', 'ZooKeeper']) {
    await page.getByRole('link', { name, exact: true }).waitFor();
  }
  const usual = page.viewportSize();
  await page.setViewportSize({ ...usual, height: 900 });
  await save('overview');
  await page.setViewportSize(usual);

  await open('#/keys/app/config');
  await page.waitForFunction(() => document.querySelector('textarea')?.value.includes('EUR'));
  const field = page.getByRole('textbox', { name: 'Value' });
  const original = await field.inputValue();
  await field.fill(original.replace('"retries": 3', '"retries": 5'));
  await page.evaluate(
    (body) => fetch('/v1/kv/app/config', { method: 'PUT', body }),
    original.replace('"items_per_page": 24', '"items_per_page": 48'),
  );
  await page.getByText('Another client has changed this key').waitFor();
  await save('conflict');

  // The README's picture has two windows: the services, and a lock with its waiters.
  const put = (path, body) =>
    page.evaluate(([to, what]) => void fetch(to, { method: 'PUT', body: what }), [path, body]);
  const shoot = async () =>
    `<img src="data:image/png;base64,${(await page.screenshot()).toString('base64')}">`;
  await field.fill(original);
  await page.setViewportSize({ width: 580, height: 606 });
  await open('#/services');
  await put('/v1/catalog/deregister', JSON.stringify({ Node: 'host-11' }));
  await page.getByRole('button', { name: 'Warning 3' }).waitFor();
  const Check = { Name: 'It answers', ServiceID: 'reports', Status: 'critical' };
  await put(
    '/v1/catalog/register',
    JSON.stringify({
      Node: 'host-13',
      Address: '10.0.2.23',
      Service: { Service: 'reports' },
      Check,
    }),
  );
  await page.getByText('Down').waitFor();
  const services = await shoot();
  await open('#/locks/shop/deploy');
  for (const [owner, text] of [
    ['host-03', 'deploy v2.14.3'],
    ['host-07', 'migrate the orders table'],
    ['host-05', 'deploy v2.14.4'],
  ]) {
    await put(`/v1/lock/shop/deploy?ttl=10m&wait=10m&owner=${owner}`, text);
    await page.getByText(text).waitFor();
  }
  const lock = await shoot();
  const sheet = await page.context().newPage();
  await sheet.setContent(`<!doctype html><style>
    body { display: flex; gap: 16px; width: max-content; height: max-content; }
    img { border: 1px solid #c5ccd3; border-radius: 8px; }
  </style>${services}${lock}`);
  await sheet.locator('body').screenshot({ path: `${folder}/services.png`, omitBackground: true });
});
