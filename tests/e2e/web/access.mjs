// A user logs in, finds out why a request was denied, and creates a token. The server has access
// control enabled, and the secret of its management token is read from standard input.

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
  await page.locator('#state').waitFor();
  assert.equal(await page.getByText('No problems found').count(), 0);
  assert.equal(await page.getByText(/export \w+_HTTP_TOKEN/).count(), 0);

  // Kinds that the token may not read are no failure of the search.
  await page.keyboard.press('/');
  await page.keyboard.type('shop');
  await page.getByText('No matches.').waitFor();
  assert.equal(await page.getByRole('dialog').getByRole('alert').count(), 0);
  await page.keyboard.press('Escape');

  // Pasting the secret and pressing Enter logs in.
  const problems = page.locator('section[aria-labelledby=state] li');
  await problems.getByRole('button', { name: 'Log in' }).first().click();
  await page.getByRole('dialog').waitFor();
  await page.keyboard.insertText(secret);
  await page.keyboard.press('Enter');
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

  await open('#/access/tokens');
  await page.getByRole('link', { name: 'New token' }).click();
  await page.getByLabel('Description').fill('the cart');
  await page.getByRole('button', { name: 'Add a service' }).click();
  await page.keyboard.type('cart');
  await page.getByLabel('Datacenters', { exact: true }).fill('dc1, dc2');
  await page.getByRole('button', { name: 'Add a node' }).click();
  await page.keyboard.type('host-01');
  await page.getByLabel('A duration of at least 1m').fill('90d');
  await check(page, 'a new token');
  await page.getByRole('button', { name: 'Create' }).click();
  await page.getByRole('heading', { name: 'the cart' }).waitFor();
  const cart = async () =>
    JSON.parse(await ask('/v1/acl/tokens', secret)).find((one) => one.Description === 'the cart');
  const made = await cart();
  assert.deepEqual(made.ServiceIdentities, [{ ServiceName: 'cart', Datacenters: ['dc1', 'dc2'] }]);
  assert.deepEqual(made.NodeIdentities, [{ NodeName: 'host-01', Datacenter: 'dc1' }]);
  const days = (Date.parse(made.ExpirationTime) - Date.parse(made.CreateTime)) / 86_400_000;
  assert.equal(Math.round(days), 90);

  await page.getByRole('button', { name: 'Remove host-01' }).click();
  const saved = page.waitForResponse((response) => response.request().method() === 'PUT');
  await page.getByRole('button', { name: 'Save' }).click();
  await saved;
  const { ServiceIdentities, NodeIdentities } = await cart();
  assert.deepEqual([ServiceIdentities, NodeIdentities ?? []], [made.ServiceIdentities, []]);

  await page.keyboard.press('Control+k');
  await page.keyboard.type('shop');
  await page.getByRole('option', { name: 'shop Policy' }).waitFor();
  await page.getByRole('option', { name: 'the shop Token' }).click();
  await page.getByRole('heading', { name: 'the shop' }).waitFor();
});
