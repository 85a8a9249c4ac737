// Calls of the HTTP API.

import { connection } from './connection.svelte';
import { token } from './token.svelte';

/** Why a call failed: status 0 if no answer came, and what the server said. */
export class Problem extends Error {
  constructor(
    readonly status: number,
    text: string,
  ) {
    super(text);
  }
  get isLost(): boolean {
    return this.status === 0;
  }
  get isForbidden(): boolean {
    return this.status === 403 && !/^(Cross-site|Browsers may not)/.test(this.message);
  }
  get hasNoLeader(): boolean {
    return /No cluster leader|No known Consul servers/.test(this.message);
  }
}

export interface Answer<T> {
  data: T;
  index: number;
  headers: Headers;
}

export interface CallOptions {
  query?: Record<string, string | number | undefined>;
  /** An object is sent as JSON. */
  body?: object | string | Blob;
  signal?: AbortSignal;
  /** Instead of the one in use. */
  secret?: string;
}

/** "a/b c" as it stands in a path. */
export function pathOf(name: string): string {
  return name.split('/').map(encodeURIComponent).join('/');
}

/** Numbers of 64 bits lose their last digits in JavaScript: flags stay text. In JSON, quotes inside
 * strings are escaped, so this finds members only. */
export function parseJson(text: string): unknown {
  return JSON.parse(text.replace(/"(flags)":\s*(\d+)/gi, '"$1":"$2"'));
}

function queryOf(query: CallOptions['query']): string {
  const words = Object.entries(query ?? {}).flatMap(([name, value]) =>
    value === undefined ? [] : [`${name}=${encodeURIComponent(value)}`],
  );
  return words.length > 0 ? `?${words.join('&')}` : '';
}

export async function send(
  method: string,
  path: string,
  options: CallOptions = {},
): Promise<Response> {
  const { body, signal } = options;
  const secret = options.secret ?? token.secret;
  const request: RequestInit = { method, headers: secret ? { 'X-Consul-Token': secret } : {} };
  if (signal) request.signal = signal;
  if (body !== undefined) {
    const isReady = typeof body === 'string' || body instanceof Blob;
    request.body = isReady ? body : JSON.stringify(body);
  }
  let response: Response;
  try {
    response = await fetch(path + queryOf(options.query), request);
  } catch (error) {
    // Who gave up by himself knows why.
    if (signal?.aborted && signal.reason?.name !== 'TimeoutError') throw error;
    connection.failed();
    throw new Problem(0, String(error));
  }
  connection.answered();
  return response;
}

export async function problemOf(response: Response): Promise<Problem> {
  return new Problem(response.status, (await response.text()).trim());
}

/** The answer's JSON; null for 404 of what does not exist but can be waited for. */
export async function ask<T>(path: string, options: CallOptions = {}): Promise<Answer<T>> {
  const response = await send('GET', path, options);
  const index = Number(response.headers.get('X-Consul-Index') ?? 0);
  const isMissing = response.status === 404 && index > 0;
  if (!response.ok && !isMissing) throw await problemOf(response);
  const text = await response.text();
  const data = (isMissing || text === '' ? null : parseJson(text)) as T;
  return { data, index, headers: response.headers };
}

/** A write. The answer's JSON, or null if it is empty. */
export async function write<T = unknown>(
  method: 'PUT' | 'POST' | 'DELETE',
  path: string,
  options: CallOptions = {},
): Promise<T> {
  const response = await send(method, path, options);
  if (!response.ok) throw await problemOf(response);
  const text = await response.text();
  return (text === '' ? null : parseJson(text)) as T;
}
