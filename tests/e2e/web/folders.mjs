// A folder with too many keys to load at once.

import { browse } from './browser.mjs';

const nameOf = (number) => `key-${String(number).padStart(4, '0')}`;

await browse({}, async (page, open) => {
  await page.evaluate(async () => {
    for (let at = 0; at < 1800; at += 60) {
      const keys = Array.from({ length: 60 }, (_, n) => String(at + n).padStart(4, '0'));
      const body = keys.map((key) => ({ KV: { Verb: 'set', Key: `many/key-${key}`, Value: '' } }));
      await fetch('/v1/txn', { method: 'PUT', body: JSON.stringify(body) });
    }
  });
  const row = (number) => page.getByRole('treeitem', { name: nameOf(number) });

  await open('#/keys/many/');
  await row(0).waitFor();
  // Moving to the last loaded key loads the next page.
  await page.getByRole('tree').focus();
  while (!(await row(1799).isVisible())) {
    await page.keyboard.press('End');
    await page.waitForTimeout(100);
  }

  // A deep link into the folder shows the neighbouring keys. Clicking the folder returns to its
  // start.
  await page.reload();
  await open(`#/keys/many/${nameOf(1234)}`);
  await page.locator('[aria-selected=true]', { hasText: nameOf(1234) }).waitFor();
  await row(1235).waitFor();
  await page.getByRole('treeitem', { name: 'many/' }).click();
  await row(0).waitFor();
});
