// Unsaved edits. They survive navigation to other pages.

import { SvelteMap } from 'svelte/reactivity';
import type { KeyEntry } from '../../api/types';

export interface Draft {
  /** The entry that the edit is based on, or null if the key did not exist. */
  base: KeyEntry | null;
  text?: string;
  file?: File;
}

export const drafts = new SvelteMap<string, Draft>();

addEventListener('beforeunload', (event) => {
  if (drafts.size > 0) event.preventDefault();
});
