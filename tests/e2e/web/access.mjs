// A user finds out why a request was denied. The server has access control enabled, and the secret
// of its management token is read from standard input.

import assert from 'node:assert/strict';
import { createInterface } from 'node:readline/promises';
import { browse, check } from './browser.mjs';

const lines = createInterface({ input: process.stdin });
const secret = (await lines[Symbol.asyncIterator]().next()).value;
lines.close();

await browse({}, async (page, open) => {
  const ask = (path, token, method = 'GET', body) =>
    page.evaluate(
      async ([to, options]) => (await fetch(to, options)).text(),
      [path, { method, headers: { 'X-Consul-Token': token }, body: body && JSON.stringify(body) }],
    );
  const make = async (what, body) => JSON.parse(await ask(`/v1/acl/${what}`, secret, 'PUT', body));
  const rules = 'key_prefix "shop/" { policy = "read" } service "web" { policy = "write" }';
  await make('policy', { Name: 'shop', Rules: rules });
  const token = await make('token', { Description: 'the shop', Policies: [{ Name: 'shop' }] });
  const refusal = await ask('/v1/kv/shop/price', token.SecretID, 'PUT', 1);

  await page.getByText('need a token with operator:read').waitFor();
  await page.getByRole('button', { name: 'Log in' }).first().click();
  await page.getByLabel('Token secret').fill(secret);
  await page.getByRole('dialog').getByRole('button', { name: 'Log in' }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await page.getByRole('slider', { name: 'Watchers' }).waitFor();

  await open('#/access');
  for (const [tab, name] of [
    ['Tokens', 'the shop'],
    ['Policies', 'global-management'],
    ['Roles', 'Nothing has been created yet.'],
    ['Tokens', 'the shop'],
  ]) {
    await page.getByRole('link', { name: tab }).click();
    await page.getByText(name).first().waitFor();
    await check(page, tab);
  }

  await open(`#/access/tokens/${token.AccessorID}`);
  const row = page.getByRole('row').filter({ hasText: 'shop/…' });
  await row.getByText('read', { exact: true }).waitFor();
  await check(page, 'a token');

  await open('#/access/rights');
  await page.getByText('Allowed').waitFor(); // The management token has every permission.
  await page.getByLabel('What was denied?').fill(refusal);
  await page.getByText('Denied', { exact: true }).waitFor();
  await page.getByText('key_prefix "shop/" { policy = "read" }').waitFor();
  await page.getByText('key "shop/price" { policy = "write" }').waitFor();
  assert.equal(await page.getByLabel('Token').inputValue(), token.AccessorID);
  await check(page, 'a permission');
  await page.getByRole('combobox', { name: 'Access' }).selectOption('read');
  await page.getByText('Allowed', { exact: true }).waitFor();
});
