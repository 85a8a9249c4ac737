// An operator pages through etcd's keys, opens a binary one, and follows it to its lease.

import { browse, check } from './browser.mjs';

await browse({}, async (page) => {
  const link = (name) => page.getByRole('link', { name, exact: true });
  await link('etcd').click();
  await link('/pods/099').waitFor();
  await check(page, 'etcd');
  await link('Next page').click();
  await link('/pods/100').click();
  await page.getByText('<b>pod</b>').waitFor();
  await page.goBack();

  await page.getByRole('searchbox').fill('raw\\xff');
  await link('raw\\xff\\x00\\\\').click();
  await page.getByText('6b 38 73 00').waitFor();
  await check(page, 'a key');
  await link('00000000000000ff').click();
  await page.getByText('Remaining TTL').waitFor();
  await link('raw\\xff\\x00\\\\').waitFor();
  await check(page, 'a lease');
  await link('Leases').click();
  await page.getByRole('row', { name: '00000000000000ff' }).getByText('600 s').waitFor();
});
