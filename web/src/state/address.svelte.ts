// Hash routing, such as #/services/web?node=n1. The URL holds all the state needed to share a page.

import { replaceAddress } from './scrolled';

export type Query = Record<string, string | undefined>;

interface Place {
  path: string[];
  query: Record<string, string>;
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** Maps the page names of Consul's UI to Conclave's. */
const renamed: Record<string, string> = {
  kv: 'keys',
  acls: 'access',
  'lock-sessions': 'locks',
};
const pages = new Set([
  '',
  'overview',
  'services',
  'nodes',
  'keys',
  'locks',
  'jobs',
  'changes',
  'access',
  'operations',
  'etcd',
  'zookeeper',
]);

function beginsWithDatacenter(path: string[]): boolean {
  const known = (name: string) => pages.has(name) || name in renamed;
  return path.length > 1 && !known(path[0] ?? '') && known(path[1] ?? '');
}

/** Returns the datacenter of a Consul UI path, or "". */
export function linkedDatacenter(hash: string): string {
  const path = hash.replace(/^#?\/?|\?.*/gs, '').split('/');
  return beginsWithDatacenter(path) ? decoded(path[0] ?? '') : '';
}

/** Converts a Consul UI path by dropping the leading datacenter and a key's trailing "edit". */
function ours(path: string[]): string[] {
  if (beginsWithDatacenter(path)) path = path.slice(1);
  const page = path[0] ?? '';
  if (!Object.hasOwn(renamed, page)) return path;
  const rest = page === 'kv' && path.at(-1) === 'edit' ? path.slice(1, -1) : path.slice(1);
  return [renamed[page] ?? page, ...rest];
}

export function parse(hash: string): Place {
  const [path = '', query = ''] = hash.replace(/^#?\/?/, '').split(/\?(.*)/s);
  return {
    path: ours(path.split('/').map(decoded)),
    query: Object.fromEntries(new URLSearchParams(query)),
  };
}

export function href(path: string[], query: Query = {}): string {
  const given = Object.entries(query).filter((entry): entry is [string, string] => !!entry[1]);
  const text = new URLSearchParams(given).toString();
  return `#/${path.map(encodeURIComponent).join('/')}${text && `?${text}`}`;
}

class Address {
  #place = $state.raw(parse(location.hash));

  constructor() {
    addEventListener('hashchange', () => (this.#place = parse(location.hash)));
  }

  get path(): string[] {
    return this.#place.path;
  }
  get page(): string {
    return this.path[0] || 'overview';
  }
  /** Returns a query parameter, or "" if it is absent. */
  query(name: string): string {
    return this.#place.query[name] ?? '';
  }

  go(path: string[], query: Query = {}): void {
    location.hash = href(path, query);
  }
  /** Updates the query without adding a browser history entry. Used for typed input. */
  adjust(query: Query): void {
    replaceAddress(href(this.path, { ...this.#place.query, ...query }));
    this.#place = parse(location.hash);
  }
}

export const address = new Address();
