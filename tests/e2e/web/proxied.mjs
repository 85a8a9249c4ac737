// The interface works below a path of a proxy that forwards nothing else.

import assert from 'node:assert/strict';
import { browse } from './browser.mjs';

await browse({}, async (page) => {
  const root = new URL('..', page.url()).href;
  const outside = [];
  page.on('request', (request) => request.url().startsWith(root) || outside.push(request.url()));
  for (const start of ['', 'ui', 'ui/dc1/services']) {
    await page.goto(root + start);
    assert.ok(page.url().startsWith(`${root}ui/`), page.url());
  }
  await page.getByText('consul', { exact: true }).first().waitFor();
  assert.deepEqual(outside, []);
});
