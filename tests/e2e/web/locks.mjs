// An operator force-releases a lock, and the next waiter acquires it.

import { browse, check } from './browser.mjs';

await browse({}, async (page, open) => {
  const take = (owner) =>
    page.evaluate(async (name) => {
      const query = `ttl=1h&wait=1m&owner=${name}`;
      const response = fetch(`/v1/lock/deploy/shop?${query}`, {
        method: 'PUT',
        body: `I am ${name}`,
      });
      if (name === 'first') await response;
    }, owner);
  await take('first');
  await take('second');
  await open('#/locks');
  const row = page.getByRole('link', { name: 'deploy/shop' });
  await row.getByText('1 waiting').waitFor();
  await check(page, 'locks');
  await row.click();
  await page.getByText('I am first').waitFor();
  await page.getByText('I am second').waitFor();
  await check(page, 'a lock');
  await page.getByRole('button', { name: 'Release' }).click();
  await page.getByText('second is next').waitFor();
  await page.getByRole('dialog').getByRole('button', { name: 'Release' }).click();
  await page.getByText('No waiters.').waitFor();
  await page.getByText('I am second').waitFor();
});
