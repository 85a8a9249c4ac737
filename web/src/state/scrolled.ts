// Restores the scroll position on back and forward navigation. New history entries are recognised
// by having no state yet.

const seen = 'seen';
const places = new Map<string, number>();
const timeoutMilliseconds = 1000;
let wanted = 0;

history.scrollRestoration = 'manual';
history.replaceState(seen, '');
addEventListener('hashchange', ({ oldURL }) => {
  places.set(new URL(oldURL).hash, scrollY);
  wanted = history.state === seen ? (places.get(location.hash) ?? 0) : 0;
  history.replaceState(seen, '');
});

/** Replaces the URL of the current history entry. */
export function replaceAddress(address: string): void {
  history.replaceState(seen, '', address);
}

/** Call when a page is mounted. Retries for up to a second while the page's data loads. */
export function arrive(): void {
  const place = wanted;
  const end = performance.now() + timeoutMilliseconds;
  const scroll = () => {
    scrollTo(0, place);
    if (scrollY < place - 1 && performance.now() < end) requestAnimationFrame(scroll);
  };
  scroll();
}
