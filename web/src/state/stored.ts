// Wrappers for browser storage. If storage is blocked, nothing is persisted.

export function stored(storage: 'local' | 'session', name: string): string | null {
  try {
    return window[`${storage}Storage`].getItem(`conclave.${name}`);
  } catch {
    return null;
  }
}

/** Stores a value, or removes it if `value` is null. */
export function store(storage: 'local' | 'session', name: string, value: string | null): void {
  try {
    const place = window[`${storage}Storage`];
    if (value === null) place.removeItem(`conclave.${name}`);
    else place.setItem(`conclave.${name}`, value);
  } catch {
    // Storage is blocked, so the value lasts only until the page is closed.
  }
}
