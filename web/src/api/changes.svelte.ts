// Watches the cluster's change stream.

import { untrack } from 'svelte';
import { problemOf, Problem, send } from './client';
import { connection } from './connection.svelte';
import { token } from './token.svelte';

export const changeKinds = ['kv', 'service', 'check', 'node', 'session', 'lock', 'member'] as const;
export type ChangeKind = (typeof changeKinds)[number];

export interface Change {
  ID: string;
  Kind: ChangeKind;
  Change: 'set' | 'delete';
  Name: string;
  Node?: string;
  Time?: string;
  By?: string;
  New?: Record<string, unknown>;
  Old?: Record<string, unknown>;
  WithoutValue?: boolean;
}
/** A control event of the stream, as opposed to a change. */
interface Notice {
  ID?: string;
  Kind: 'bookmark' | 'gap' | 'snapshot' | 'error';
  Error?: string;
}

const listMax = 2000;
/** Number of past revisions to show when the page opens. */
const revisionsBefore = 200;
const flushMilliseconds = 100;
/** Read timeout. The server sends a bookmark at least every ten seconds. */
const timeoutMilliseconds = 25_000;
const pauseMilliseconds = 2000;

async function* linesOf(response: Response, signal: AbortSignal): AsyncGenerator<string> {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  if (!reader) return;
  const stop = () => void reader.cancel().catch(() => undefined);
  signal.addEventListener('abort', stop);
  let rest = '';
  try {
    for (;;) {
      const timer = setTimeout(stop, timeoutMilliseconds);
      const { done, value = '' } = await reader.read();
      clearTimeout(timer);
      if (done) return;
      const lines = (rest + value).split('\n');
      rest = lines.pop() ?? '';
      yield* lines.filter((line) => line !== '');
    }
  } finally {
    signal.removeEventListener('abort', stop);
    stop();
  }
}

export class Changes {
  /** Received changes, newest first. */
  list = $state.raw<Change[]>([]);
  problem = $state.raw<Problem>();
  /** True once the watch has caught up with the current revision. */
  isLive = $state(false);

  #new: Change[] = [];
  #timer = 0;
  #last = '';
  #params = '';

  constructor(readonly fullHistory: boolean) {}

  /** Resets the state if the query has changed. */
  #begin(params: string): void {
    if (params === this.#params) return;
    clearTimeout(this.#timer);
    [this.#params, this.#timer, this.#new, this.#last, this.list] = [params, 0, [], '', []];
    this.problem = undefined;
  }
  #take(line: string): void {
    const event = JSON.parse(line) as Change | Notice;
    if (event.Kind === 'error') throw new Problem(500, event.Error ?? '');
    if (event.ID) this.#last = event.ID;
    if (event.Kind === 'bookmark') this.isLive = true;
    if (!('Change' in event)) return;
    this.#new.push(event);
    this.#timer ||= setTimeout(() => this.#flush(), flushMilliseconds);
  }
  #flush(): void {
    this.#timer = 0;
    this.list = [...this.#new.reverse(), ...this.list].slice(0, listMax);
    this.#new = [];
  }

  async #read(query: URLSearchParams, signal: AbortSignal): Promise<void> {
    const response = await send('GET', `/v1/stream?${query}`, { signal });
    if (!response.ok) throw await problemOf(response);
    for await (const line of linesOf(response, signal)) {
      if (signal.aborted) return;
      this.#take(line);
      this.problem = undefined;
    }
  }

  async watch(params: URLSearchParams, signal: AbortSignal): Promise<void> {
    this.#begin(`${token.secret} ${params}`);
    while (!signal.aborted) {
      try {
        if (this.#last === '' && this.fullHistory) this.#last = '1';
        if (this.#last === '') {
          await this.#read(new URLSearchParams({ once: '', on: 'session:none' }), signal);
          this.isLive = false;
          const now = parseInt(this.#last, 10) || 1;
          this.#last = String(Math.max(1, now - revisionsBefore));
        }
        const query = new URLSearchParams(params);
        query.set('after', this.#last);
        query.set('old', '');
        await this.#read(query, signal);
      } catch (error) {
        if (signal.aborted) return;
        this.problem = error instanceof Problem ? error : new Problem(0, String(error));
      }
      this.isLive = false;
      await connection.pause(pauseMilliseconds, signal);
    }
  }
}

/** Starts a watch. Call during component initialisation. `getQuery` returns the parameters for
 * /v1/stream, or undefined for no watch. `fullHistory` replays all retained history first. */
export function changes(getQuery: () => URLSearchParams | undefined, fullHistory = false): Changes {
  const found = new Changes(fullHistory);
  $effect(() => {
    const query = getQuery();
    void token.secret;
    if (!query || !connection.watched) return;
    const end = new AbortController();
    void untrack(() => found.watch(query, end.signal));
    return () => end.abort();
  });
  return found;
}
