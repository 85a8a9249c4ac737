// The Changes page shows a key change and its author in real time.

import { browse, check } from './browser.mjs';

await browse({}, async (page, open) => {
  const write = (value) =>
    page.evaluate((body) => fetch('/v1/kv/shop/rates', { method: 'PUT', body }), value);
  await write('currency: EUR\nrate: 10\n');
  await open('#/changes?name=shop/');
  await page.getByText('Live', { exact: true }).waitFor();
  await write('currency: EUR\nrate: 12\n');
  const row = page.getByRole('button').filter({ hasText: 'rate: 10 → rate: 12' }).first();
  await row.waitFor();
  await check(page, 'changes');
  await row.click();
  await page.getByRole('dialog').getByText('rate: 12').waitFor();
  await check(page, 'a change');
  await page.getByRole('link', { name: 'View current state' }).click();
  await page.getByRole('heading', { name: 'shop/rates' }).waitFor();
});
