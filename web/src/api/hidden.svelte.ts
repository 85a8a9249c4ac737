// Tracks whether permissions hide entries from the open page. The frame then says so, once.

import { SvelteSet } from 'svelte/reactivity';

export const partialSources = new SvelteSet<object>();

/** Counts `source` for as long as its component lives. Call during component initialisation. */
export function reportHidden(source: { isPartial: boolean }): void {
  $effect(() => {
    if (!source.isPartial) return;
    partialSources.add(source);
    return () => partialSources.delete(source);
  });
}
