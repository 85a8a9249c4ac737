// The model of the key tree. Folders are loaded when the user opens them.

import { ask, pathOf } from '../../api/client';

export interface Row {
  /** The full path. A folder's path ends with a slash. */
  key: string;
  /** The last path segment. */
  name: string;
  level: number;
  isFolder: boolean;
  isOpen: boolean;
  /** The row's 1-based position in its folder, and the folder's size. Both may be unknown for a
   * partly loaded folder. */
  place: number | undefined;
  size: number;
  /** True for the last loaded row of a folder that has more keys to load. */
  isEnd: boolean;
  /** The first loaded name, if this is an open folder that is not loaded from its start. */
  begin: string;
}

/** The loaded part of a folder. */
interface Folder {
  keys: string[];
  /** The loaded range starts after this key, or at the first key if this is empty. */
  after: string;
  hasMore: boolean;
  isPartial: boolean;
}
/** Initial page size when loading a folder, in keys. */
const firstPage = 500;

/** Where a tree gets its keys. */
export interface KeySource {
  /** The maximum page size, in keys. */
  largestPage: number;
  /** Lists the keys and folders that are directly below the prefix and follow `after`. */
  list(
    prefix: string,
    after: string,
    limit: number,
    signal?: AbortSignal,
  ): Promise<{ keys: string[]; hasMore: boolean; isPartial: boolean }>;
  /** Returns the key without its last character. */
  shortened(key: string): string;
}

export const kvKeys: KeySource = {
  largestPage: 20_000,
  async list(prefix, after, limit) {
    const query = { keys: '', separator: '/', limit, after: after || undefined };
    const { data, isPartial } = await ask<string[] | null>(`/v1/kv/${pathOf(prefix)}`, { query });
    const keys = data ?? [];
    // Older servers ignore `limit` and return all keys.
    return { keys, hasMore: keys.length === limit, isPartial };
  },
  shortened: (key) => key.slice(0, -1),
};

/** A run of sibling rows with no open folder between them. It can span a million keys. */
interface RowRange {
  folder: Folder;
  from: number;
  to: number;
  level: number;
  prefix: string;
}

export function isFolder(key: string): boolean {
  return key === '' || key.endsWith('/');
}
export function parentOf(key: string): string {
  return key.slice(0, key.slice(0, -1).lastIndexOf('/') + 1);
}

export class Tree {
  constructor(readonly source: KeySource) {}

  /** The contents of each open folder, by prefix. */
  #folders = $state.raw<ReadonlyMap<string, Folder>>(new Map());

  #ranges = $derived.by(() => {
    const found: RowRange[] = [];
    const walk = (prefix: string, level: number) => {
      const folder = this.#folders.get(prefix);
      if (!folder) return;
      const { keys } = folder;
      const open = [...this.#folders.keys()].filter(
        (one) => one !== '' && parentOf(one) === prefix,
      );
      const places = open.map((one) => keys.indexOf(one)).filter((place) => place >= 0);
      let from = 0;
      for (const place of places.sort((a, b) => a - b)) {
        found.push({ folder, from, to: place + 1, level, prefix });
        walk(keys[place] ?? '', level + 1);
        from = place + 1;
      }
      if (from < keys.length) found.push({ folder, from, to: keys.length, level, prefix });
    };
    walk('', 1);
    return found;
  });

  length = $derived(this.#ranges.reduce((sum, one) => sum + one.to - one.from, 0));

  /** True if permissions hide keys of an open folder. */
  isPartial = $derived([...this.#folders.values()].some((folder) => folder.isPartial));

  get isLoaded(): boolean {
    return this.#folders.has('');
  }

  at(index: number): Row | undefined {
    for (const range of this.#ranges) {
      const size = range.to - range.from;
      if (index >= size) {
        index -= size;
        continue;
      }
      const place = range.from + index;
      const { keys, after, hasMore } = range.folder;
      const key = keys[place] ?? '';
      const inside = this.#folders.get(key);
      return {
        key,
        name: key.slice(range.prefix.length),
        level: range.level,
        isFolder: isFolder(key),
        isOpen: inside !== undefined,
        place: after ? undefined : place + 1,
        size: after || hasMore ? -1 : keys.length,
        isEnd: hasMore && place === keys.length - 1,
        begin: inside?.after ? (inside.keys[0]?.slice(key.length) ?? '') : '',
      };
    }
    return undefined;
  }
  slice(from: number, to: number): Row[] {
    const rows: Row[] = [];
    for (let index = from; index < to; ++index) {
      const row = this.at(index);
      if (!row) break;
      rows.push(row);
    }
    return rows;
  }
  /** Returns the key's row index, or -1 if the key is not in an open folder. */
  indexOf(key: string): number {
    let before = 0;
    for (const { folder, from, to, prefix } of this.#ranges) {
      const place = parentOf(key) === prefix ? folder.keys.indexOf(key) : -1;
      if (place >= from && place < to) return before + place - from;
      before += to - from;
    }
    return -1;
  }

  async #load(prefix: string, after = '', limit = firstPage): Promise<Folder> {
    const { keys, ...rest } = await this.source.list(prefix, after, limit);
    // Omit the folder's own key, such as "app/".
    return { keys: keys.filter((key) => key !== prefix), after, ...rest };
  }
  #set(prefix: string, folder: Folder): void {
    this.#folders = new Map([...this.#folders, [prefix, folder]]);
  }
  async open(prefix: string): Promise<void> {
    if (!this.#folders.has(prefix)) this.#set(prefix, await this.#load(prefix));
  }
  close(prefix: string): void {
    const remaining = [...this.#folders].filter(([one]) => !one.startsWith(prefix));
    this.#folders = new Map(remaining);
  }
  /** Opens every ancestor folder of the key, and the key itself if it is a folder. */
  async reveal(key: string): Promise<void> {
    const folders = [...key.matchAll(/\//g)].map(({ index }) => key.slice(0, index + 1));
    for (const folder of ['', ...folders]) {
      await this.open(folder);
      const next = folders.find((one) => parentOf(one) === folder && one !== folder) ?? key;
      const found = this.#folders.get(folder);
      if (!found?.hasMore || next === folder || found.keys.includes(next)) continue;
      // Load the page that starts just before the key.
      this.#set(folder, await this.#load(folder, this.source.shortened(next)));
    }
  }
  /** Opens each folder that is alone in its parent, from the top down: "/", then "/registry/". */
  async openOnlyFolders(): Promise<void> {
    for (let prefix = ''; ;) {
      const [only, other] = this.#folders.get(prefix)?.keys ?? [];
      if (!only || other || !isFolder(only)) return;
      await this.open(only);
      prefix = only;
    }
  }
  /** Loads the folder's next page. The page size grows with each call. */
  async extend(prefix: string): Promise<void> {
    const folder = this.#folders.get(prefix);
    const last = folder?.keys.at(-1);
    if (!folder?.hasMore || !last || this.#extended === last) return;
    this.#extended = last;
    const limit = Math.min(this.source.largestPage, 2 * folder.keys.length);
    const next = await this.#load(prefix, last, limit).finally(() => (this.#extended = ''));
    if (this.#folders.get(prefix)?.keys.at(-1) !== last) return;
    this.#set(prefix, {
      ...next,
      keys: [...folder.keys, ...next.keys],
      after: folder.after,
      isPartial: folder.isPartial || next.isPartial,
    });
  }
  #extended = '';

  /** Reloads the open folders after a key change, except those with more than `largestPage` keys
   * loaded. */
  async renew(): Promise<void> {
    if (!this.isLoaded) return this.open('');
    await Promise.all(
      [...this.#folders].map(async ([prefix, old]) => {
        if (old.keys.length > this.source.largestPage) return;
        const limit = Math.max(firstPage, old.keys.length);
        const folder = await this.#load(prefix, old.after, limit);
        if (this.#folders.get(prefix) !== old) return;
        if (prefix === '' || folder.keys.length > 0) this.#set(prefix, folder);
        else this.close(prefix);
      }),
    );
  }
}
