// Launches Chromium for a test, and provides the checks that every page must pass.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { setTimeout } from 'node:timers/promises';

const fromWeb = createRequire(new URL('../../../web/package.json', import.meta.url));
const { chromium } = fromWeb('playwright-core');
const axe = readFileSync(fromWeb.resolve('axe-core/axe.min.js'), 'utf8');
const [address, executablePath] = process.argv.slice(2);
const timeoutMs = 30_000;

/** These flags stop Chromium from contacting its vendor's servers. */
const args = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

/** For working on the pages: see web/README.md. */
const { CONCLAVE_WEB_PAGES: pagesFolder, CONCLAVE_WEB_SHOTS: shotsFolder } = process.env;

function serveFromFolder(route) {
  const [name] = route.request().url().slice(address.length).split('?');
  return route.fulfill({ path: `${pagesFolder}/${name || 'index.html'}` });
}

/** Runs work(page, open) in a browser context with these options. open('#/keys') navigates.
 * `expectedStatus` is that of a request which the test makes fail. */
export async function browse({ expectedStatus, ...options }, work) {
  const browser = await chromium.launch({ executablePath, args });
  try {
    const context = await browser.newContext(options);
    context.setDefaultTimeout(timeoutMs);
    if (pagesFolder) await context.route(`${address}**`, serveFromFolder);
    const page = await context.newPage();
    const complaints = [];
    page.on('pageerror', (error) => complaints.push(error.message));
    page.on('dialog', (dialog) => complaints.push(`a dialog: ${dialog.message()}`));
    page.on('console', (message) => {
      // Expected: 401 (access control is disabled), 403 (login required), 404 (no such key).
      const isKnown = /status of 40[134]|ERR_INTERNET_DISCONNECTED/.test(message.text());
      if (message.text().includes(`status of ${expectedStatus}`)) return;
      if (message.type() === 'error' && !isKnown) complaints.push(message.text());
    });
    await page.goto(address);
    await work(page, (hash) => page.evaluate((to) => (location.hash = to), hash));
    assert.deepEqual(complaints, []);
  } finally {
    await browser.close();
  }
}

/** Waits for an async condition. page.waitForFunction() cannot: it takes any promise for true. */
export async function until(holds) {
  const end = performance.now() + timeoutMs;
  while (!(await holds())) {
    assert.ok(performance.now() < end, `timed out: ${holds}`);
    await setTimeout(100);
  }
}

/** Asserts that the page has no accessibility violations and no horizontal overflow. */
export async function check(page, name) {
  if (shotsFolder)
    await page.screenshot({ path: `${shotsFolder}/${name.replace(/\W+/g, '-')}.png` });
  await page.evaluate(axe);
  const { violations } = await page.evaluate(() => globalThis.axe.run());
  const found = violations.map((one) => `${one.id}: ${one.nodes[0].html}`);
  assert.deepEqual(found, [], name);
  const isWider = await page.evaluate(() => document.documentElement.scrollWidth > innerWidth);
  assert.ok(!isWider, `${name} is wider than the screen`);
}
