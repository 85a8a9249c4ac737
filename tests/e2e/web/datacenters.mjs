// The overview shows links and mirrors, and the choice of datacenter decides where keys are read.

import assert from 'node:assert/strict';
import { browse } from './browser.mjs';

await browse({}, async (page) => {
  await page.getByRole('region', { name: 'Other datacenters' }).getByText('Connected').waitFor();
  await page.getByRole('region', { name: 'Mirrors' }).getByText('kv:shared/*').waitFor();
  await page.getByRole('link', { name: 'Keys', exact: true }).click();
  await page.getByText('only-in-dc1').first().waitFor();
  await page.getByLabel('Datacenter').selectOption('dc2');
  await page.getByText('only-in-dc2').first().waitFor();
  assert.equal(await page.getByText('only-in-dc1').count(), 0);

  await page.goto(new URL('/ui/dc2/kv', page.url()).href);
  await page.getByText('only-in-dc2').first().waitFor();
  assert.equal(await page.getByLabel('Datacenter').inputValue(), 'dc2');
});
