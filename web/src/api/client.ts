// The HTTP API client.

import { connection } from './connection.svelte';
import { inDatacenter } from './datacenter';
import { token } from './token.svelte';
import { apiRoot } from './root';

/** A failed request, with the server's message. The status is 0 if there was no response. */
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

export interface ApiResponse<T> {
  data: T;
  index: number;
  headers: Headers;
  /** True if permissions hide entries, or may do so. */
  isPartial: boolean;
}

export interface CallOptions {
  query?: Record<string, string | number | undefined>;
  /** An object is sent as JSON. */
  body?: object | string | Blob;
  signal?: AbortSignal;
  /** Overrides the current token's secret. */
  secret?: string;
}

/** URL-encodes each segment of a path such as "a/b c". */
export function pathOf(name: string): string {
  return name.split('/').map(encodeURIComponent).join('/');
}

/** Parses JSON, but keeps flags as strings because JavaScript rounds 64-bit integers. The pattern
 * matches only field names, since quotes inside strings are escaped. */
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
    response = await fetch(apiRoot + inDatacenter(path + queryOf(options.query)), request);
  } catch (error) {
    // A request that the caller aborted is not a connection failure.
    if (signal?.aborted && signal.reason?.name !== 'TimeoutError') throw error;
    connection.failed();
    throw new Problem(0, String(error));
  }
  connection.responded();
  return response;
}

export async function problemOf(response: Response): Promise<Problem> {
  return new Problem(response.status, (await response.text()).trim());
}

/** Servers tell only a request with a token that they left entries out, so that a stranger cannot
 * probe for names. For other reads of the state, it follows from the default policy. */
function isPartial({ headers }: Response): boolean {
  if (headers.get('X-Consul-Results-Filtered-By-ACLs') === 'true') return true;
  const deniesByDefault = headers.get('X-Consul-Default-ACL-Policy') === 'deny';
  return !token.secret && deniesByDefault && headers.has('X-Consul-Index');
}

/** Sends a GET request and parses the JSON. `data` is null for a 404 that carries an index, which
 * means that the object does not exist but can be watched. */
export async function ask<T>(path: string, options: CallOptions = {}): Promise<ApiResponse<T>> {
  const response = await send('GET', path, options);
  const index = Number(response.headers.get('X-Consul-Index') ?? 0);
  const isMissing = response.status === 404 && index > 0;
  if (!response.ok && !isMissing) throw await problemOf(response);
  const text = await response.text();
  const data = (isMissing || text === '' ? null : parseJson(text)) as T;
  return { data, index, headers: response.headers, isPartial: isPartial(response) };
}

/** Sends a write request. Returns the parsed JSON, or null if the response is empty. */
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
