// The UI works without a mouse: Tab reaches every control, nothing traps the focus, and dialogs
// restore the focus when they close.

import assert from 'node:assert/strict';
import { browse } from './browser.mjs';

const pages = [
  '#/',
  '#/services',
  '#/services/billing',
  '#/services/billing/host-12/billing-1',
  '#/nodes',
  '#/nodes/host-07',
  '#/keys',
  '#/keys/billing/',
  '#/keys/app/config',
  '#/keys/app/logo.png',
  '#/keys/app/?new=1',
  '#/locks',
  '#/jobs',
  '#/changes?name=billing',
  '#/access',
  '#/operations',
];
const dialogs = [
  ['#/operations', 'Transfer leadership'],
  ['#/locks', 'End session'],
  ['#/keys/billing/', 'Delete'],
  ['#/services/billing/host-12/billing-1', 'Deregister'],
];
const tabsMax = 1000;

/** Presses Tab until the focus returns to an element that it has already visited. */
async function goRound(page) {
  await page.evaluate(() => (globalThis.reached = new Set()));
  for (let n = 0; n < tabsMax; ++n) {
    await page.keyboard.press('Tab');
    const isAgain = await page.evaluate(() => {
      const at = document.activeElement;
      const wasHere = globalThis.reached.has(at);
      if (at !== document.body) globalThis.reached.add(at).add(at.outerHTML);
      return wasHere;
    });
    if (isAgain) return;
  }
  assert.fail('the tab order never wraps around');
}

/** Returns the controls that Tab did not reach. Tree items and radio buttons use the arrow keys,
 * and headings are not controls. List rows are compared by HTML because they are re-created on
 * scroll. */
const missed = (page, within) =>
  page.evaluate((selector) => {
    const all = 'a[href], button, input, select, textarea, summary, [tabindex]';
    const isReached = (one) => globalThis.reached.has(one.closest('li') ? one.outerHTML : one);
    return [...document.querySelector(selector).querySelectorAll(all)]
      .filter((one) => one.checkVisibility() && !one.disabled && !one.closest('[inert]'))
      .filter((one) => !one.matches('h1, [role=treeitem], [type=radio]') && !isReached(one))
      .map((one) => one.outerHTML.slice(0, 200));
  }, within);

/** Retries if a control was missed, because it may have appeared during the round. */
async function reachAll(page, within, name) {
  const end = Date.now() + 20_000;
  let left;
  do {
    await goRound(page);
    left = await missed(page, within);
  } while (left.length > 0 && Date.now() < end);
  assert.deepEqual(left, [], name);
}

const view = { viewport: { width: 1280, height: 900 } };
await browse(view, async (page, open) => {
  const settled = async (hash) => {
    await open(hash);
    await page.locator('h1').waitFor();
    await page.waitForFunction(() => !document.querySelector('.loading'));
  };
  for (const hash of pages) {
    await settled(hash);
    await reachAll(page, 'body', hash);
  }
  for (const [hash, name] of dialogs) {
    await settled(hash);
    const button = page.getByRole('button', { name }).first();
    await button.focus();
    await page.keyboard.press('Enter');
    await page.getByRole('dialog').waitFor();
    await reachAll(page, 'dialog', name);
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'hidden' });
    assert.ok(await button.evaluate((one) => one === document.activeElement), name);
  }
  await settled('#/operations');
  await page.locator('h1:focus', { hasText: 'Operations' }).waitFor();
  const [chooser] = await Promise.all([
    page.waitForEvent('filechooser'),
    page.locator('input[type=file]').press('Enter'),
  ]);
  assert.ok(chooser);
});
