// The scenarios of secured_test.py, which gives the name of one and its facts on standard input.

import assert from 'node:assert/strict';
import { json } from 'node:stream/consumers';
import { browse, check, until } from './browser.mjs';

const facts = await json(process.stdin);
const desktop = { width: 1180, height: 764 };
let page;
let open;

const dialog = () => page.getByRole('dialog');
const button = (name, within = page) => within.getByRole('button', { name, exact: true });
const see = (text, within = page) => within.getByText(text).first().waitFor();
const miss = (text) => page.getByText(text).first().waitFor({ state: 'detached' });
const openLogin = () => page.locator('header button:has(.who)').click();

async function ask(path, options = {}) {
  const headers = { 'X-Consul-Token': facts.admin };
  const response = await page.request.fetch(new URL(path, page.url()).href, {
    headers,
    ...options,
  });
  assert.ok(response.ok(), path);
  return response.json();
}
async function confirm(name) {
  await button(name, dialog()).click();
  await button(name, dialog()).waitFor({ state: 'detached' });
}
async function logIn(secret) {
  await openLogin();
  await page.getByLabel('Token secret').fill(secret);
  await confirm('Log in');
}
async function visit(hash, heading) {
  await open(hash);
  await page.getByRole('heading', { level: 1, name: heading }).waitFor();
  await miss('Loading…');
}
async function startMaintenance(reason) {
  await button('Start maintenance').click();
  await page.getByLabel('Reason').fill(reason);
  await confirm('Start maintenance');
}

async function hidden() {
  const lists = [
    ['#/keys', 'Keys', /There are no keys/],
    ['#/jobs', 'Jobs', /No tasks|No jobs/],
    ['#/locks', 'Locks', /No fair locks|No sessions hold|There are no sessions/],
  ];
  const catalog = [
    ['#/services', 'Services', /No services/],
    ['#/services/shop', 'shop', /No instances/],
    ['#/services/shop/rack-1/shop', 'rack-1', /no longer exists/],
    ['#/nodes', 'Nodes', /There are no nodes/],
    ['#/nodes/rack-1', 'rack-1', /does not exist/],
  ];
  const filtered = 'Some entries are hidden';
  for (const [secret, notice, pages] of [
    ['', 'You are not logged in', lists],
    [facts.powerless, filtered, catalog],
    [facts.billing, filtered, lists],
  ]) {
    if (secret) await logIn(secret);
    for (const [hash, heading, falsehood] of pages) {
      await visit(hash, heading);
      await see(notice);
      assert.deepEqual(await page.getByText(falsehood).allTextContents(), [], hash);
    }
  }
  await check(page, 'hidden locks');
  await visit('#/services', 'Services');
  await miss(filtered);

  // The hidden folder follows the visible ones.
  for (const key of ['a', 'b']) await ask(`/v1/kv/billing/${key}`, { method: 'PUT' });
  await visit('#/keys', 'Keys');
  await see('billing/');
  await see(filtered);
  await logIn(facts.admin);
  await see('shop/');
  await miss(filtered);
}

async function outages() {
  const names = (rows) => page.locator(`${rows} .name`).allTextContents();
  await logIn(facts.admin);
  await visit('#/services', 'Services');
  assert.deepEqual(await names('.row-link'), ['search', 'shop', 'cart', 'api', 'images', 'consul']);
  assert.deepEqual(await names('.outage:has-text("Down")'), ['search', 'shop']);
  assert.deepEqual(await names('.row-link:has(.critical)'), ['search', 'shop']);
  await check(page, 'outages');

  await visit('#/services/search', 'search');
  await see('Panic mode');
  await miss('is down');
  await visit('#/services/shop', 'shop');
  await see('shop is down');
  for (const width of [360, desktop.width]) {
    await page.setViewportSize({ ...desktop, width });
    const cause = page.getByText('connection refused');
    assert.ok(await cause.evaluate((one) => one.scrollWidth <= one.clientWidth), 'it is cut off');
    await check(page, `a cause at ${width}`);
  }

  await visit('#/nodes', 'Nodes');
  await see('connection refused');
  assert.deepEqual(await names('.row-link:has(.critical)'), []);
  await check(page, 'nodes');
  await visit(`#/nodes/${facts.node}`, facts.node);
  await see(facts.release, page.locator('dt:text-is("Release") + dd'));
  await miss('1.20.0');
}

async function maintenance() {
  const { alive, dead } = facts;
  const isOut = async (service) => {
    const [{ Checks }] = await ask(`/v1/health/service/${service}`);
    return Checks.some((one) => one.Status === 'critical' && one.Notes === 'new disk');
  };
  await logIn(facts.shop);
  await visit(`#/nodes/${alive}`, alive);
  await button('Start maintenance').click();
  await button('Start maintenance', dialog()).click();
  await see('node:write', dialog());
  await confirm('Cancel');

  for (const [secret, hash, node, service] of [
    [facts.shop, `#/services/shop/${alive}/shop`, alive, 'shop'],
    [facts.admin, `#/nodes/${alive}`, alive, 'shop'],
    [facts.admin, '#/services/db/rack-1/db', 'rack-1', 'db'],
    [facts.admin, `#/nodes/${dead}`, dead, 'mail'],
  ]) {
    await logIn(secret);
    await visit(hash, node);
    await startMaintenance('new disk');
    if (node === dead) await see('Done, with a warning');
    assert.ok(await isOut(service), hash);
    await see('Enabled by');
    await check(page, `maintenance ${hash}`);
    await open(`#/services/${service}`);
    await see(/new disk · Enabled by/);
    await visit(hash, node);
    await button('End maintenance').click();
    await see('new disk', dialog());
    await confirm('End maintenance');
    assert.ok(!(await isOut(service)), hash);
  }
}

async function restore() {
  const action = 'Restore from a file';
  const choose = (file) => page.locator('input[type=file]').setInputFiles(file);
  const type = (text) => dialog().getByRole('textbox').fill(text);
  await logIn(facts.admin);
  await visit('#/operations', 'Operations');

  await choose({ name: 'notes.txt', mimeType: 'text/plain', buffer: Buffer.from('no snapshot') });
  await see(/snapshot|archive/, dialog().getByRole('alert'));
  assert.ok(await button(action, dialog()).isDisabled());
  await confirm('Cancel');

  await choose(facts.other);
  await type('restore');
  assert.ok(await button(action, dialog()).isDisabled());
  await see('other.snap of ANOTHER cluster');
  const wording =
    /^(Source|Target):.*?, |^Deletes: |^This replaces.*|^Error! |, so nothing was changed.*|`/g;
  for (const line of facts.report.split('\n')) await see(line.replace(wording, ''), dialog());
  await check(page, 'a refused restore');
  await confirm('Cancel');
  assert.deepEqual(await ask('/v1/kv/?keys'), ['shop/new', 'shop/old']);

  await choose(facts.own);
  await see('keys (1)');
  await type('restore');
  await confirm(action);
  assert.deepEqual(await ask('/v1/kv/?keys'), ['shop/old']);

  await choose(facts.other);
  await type(/add -cluster (\S+)/.exec(facts.report)[1]);
  await confirm(action);
  assert.deepEqual(await ask('/v1/kv/?keys'), []);
}

async function oidc() {
  const tokens = () => ask('/v1/acl/tokens?authmethod=sso');
  await page.goto(`${page.url()}?code=old&state=old`);
  await see('did not begin in this tab');
  for (const [method, explanation] of [
    ['terminal', 'AllowedRedirectURIs'],
    ['sso', 'access_denied'],
    ['sso', 'no binding rule'],
  ]) {
    await button(`Log in with ${method}`).click();
    await see(explanation, dialog());
  }

  await visit('#/services/db/rack-1/db', 'rack-1');
  const before = page.url();
  await openLogin();
  await button('Log in with sso').waitFor();
  await check(page, 'login');
  await button('Log in with sso').click();
  await button('ann@example.com').waitFor();
  assert.equal(page.url(), before);
  await startMaintenance('Replacing a disk');
  await see('This instance gets no traffic');
  await see('Enabled by ann@example.com', page.getByRole('region', { name: 'Checks' }));
  await check(page, 'maintenance by a person');

  assert.equal((await tokens()).length, 1);
  await openLogin();
  await confirm('Log out');
  await until(async () => (await tokens()).length === 0);
}

const scenario = { hidden, outages, maintenance, restore, oidc }[facts.scenario];
await browse({ viewport: desktop, expectedStatus: scenario === restore && 400 }, (...given) => {
  [page, open] = given;
  return scenario();
});
