// Keeps data up to date with blocking queries, or by polling where the API has none.

import { untrack } from 'svelte';
import { ask, Problem, type CallOptions } from './client';
import { connection } from './connection.svelte';
import { reportHidden } from './hidden.svelte';
import { token } from './token.svelte';

const waitSeconds = 55;
/** Request timeout. The server adds up to 1/16 of the wait time as jitter, and the extra 15 seconds
 * allow for slow networks. */
const timeoutSeconds = waitSeconds * (17 / 16) + 15;
/** Minimum delay between queries in milliseconds, however often the data changes. */
const pauseMin = 500;
const pauses = [500, 1000, 2000, 3000, 5000];

export interface LiveOptions {
  /** Poll interval in milliseconds. If set, polling replaces blocking queries. */
  every?: number;
}

/** For endpoints that have no blocking queries. */
export const polled: LiveOptions = { every: 2000 };

/** The state of a query: data, an error, or still loading. Stale data is retained while the server
 * is unreachable. */
export class Live<T> {
  data = $state.raw<T>();
  problem = $state.raw<Problem>();
  headers = $state.raw<Headers>();
  isPartial = $state(false);
  #path = '';

  get isLoading(): boolean {
    return this.data === undefined && this.problem === undefined;
  }

  /** Resets the state if the path has changed. */
  begin(path: string): void {
    if (path === this.#path) return;
    this.#path = path;
    this.data = undefined;
    this.isPartial = false;
    this.problem = undefined;
  }

  async watch(path: string, { every }: LiveOptions, signal: AbortSignal): Promise<void> {
    let index = 0;
    let failures = 0;
    let cost = 0;
    while (!signal.aborted) {
      const began = performance.now();
      const query: NonNullable<CallOptions['query']> = {};
      if (!every && index > 0) Object.assign(query, { index, wait: `${waitSeconds}s` });
      if (connection.leaderless) query['stale'] = '';
      try {
        const within = AbortSignal.any([signal, AbortSignal.timeout(timeoutSeconds * 1000)]);
        const separator = path.includes('?') ? '&' : '?';
        const words = new URLSearchParams(query as Record<string, string>).toString();
        const response = await ask<T>(words ? path + separator + words : path, { signal: within });
        if (signal.aborted) return;
        const isSame = index > 0 && response.index === index && !every;
        if (index === 0) cost = performance.now() - began;
        // Start over if the index goes backwards: the cluster was replaced or restored.
        index = response.index < index ? 0 : response.index;
        failures = 0;
        const leader = response.headers.get('X-Consul-KnownLeader');
        if (leader !== null) connection.leaderless = leader === 'false';
        this.problem = undefined;
        this.isPartial = response.isPartial;
        if (!isSame || this.data === undefined) {
          this.headers = response.headers;
          this.data = response.data;
        }
        // Repeat expensive queries less often, so that a page uses at most 10% of a server's time.
        const rest = Math.min(10_000, Math.max(pauseMin, cost * 9));
        await connection.pause(every ?? rest, signal);
      } catch (error) {
        if (signal.aborted) return;
        index = 0;
        const problem = error instanceof Problem ? error : new Problem(0, String(error));
        if (problem.isLost) connection.failed();
        if (problem.hasNoLeader && !connection.leaderless) {
          connection.leaderless = true;
          continue;
        }
        if (!problem.isLost || this.data === undefined) this.problem = problem;
        if (problem.isForbidden) this.data = undefined;
        const pause = pauses[Math.min(failures++, pauses.length - 1)] ?? 0;
        await connection.pause(problem.isForbidden ? 30_000 : pause, signal);
      }
    }
  }
}

/** Starts a live query. Call during component initialisation. `path` is reactive, and no request is
 * sent while it returns undefined. */
export function live<T>(path: () => string | undefined, options: LiveOptions = {}): Live<T> {
  const data = new Live<T>();
  reportHidden(data);
  $effect(() => {
    const current = path();
    if (current === undefined || !connection.watched) return;
    void connection.recoveries;
    data.begin(`${token.secret} ${current}`);
    const end = new AbortController();
    void untrack(() => data.watch(current, options, end.signal));
    return () => end.abort();
  });
  return data;
}
