// Key presses that arrive before the browser has delivered the previous one's events.

import { browse } from './browser.mjs';

await browse({}, async (page, open) => {
  const dialog = (name) => page.getByRole('dialog', { name });
  const found = (name) => page.getByRole('option', { name });
  await page.getByRole('heading', { name: 'Overview' }).waitFor();

  await page.keyboard.press('?');
  await dialog('Keyboard').waitFor();
  await page.keyboard.press('Escape');
  await page.keyboard.press('/');
  await page.keyboard.type('graf');
  await found('grafana').waitFor();
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'grafana' }).waitFor();

  // A key press arrives after the browser closes a dialog but before it fires the close event.
  for (const [key, title] of [
    ['?', 'Keyboard'],
    ['/', 'Search'],
  ]) {
    await page.keyboard.press(key);
    await dialog(title).waitFor();
    await page.evaluate(() => {
      document.querySelector('dialog').close();
      dispatchEvent(new KeyboardEvent('keydown', { key: '/' }));
    });
    await page.keyboard.type('post');
    await found('postgres').waitFor();
    await page.keyboard.press('Escape');
  }

  // Navigate to another page and open the search immediately.
  await page.evaluate(() => {
    for (const key of ['3', '/']) dispatchEvent(new KeyboardEvent('keydown', { key }));
  });
  await page.getByRole('heading', { name: 'Nodes' }).waitFor({ state: 'attached' });
  await page.keyboard.type('host-07');
  await found('host-07').waitFor();
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'host-07' }).waitFor();
  await open('#/');
});
