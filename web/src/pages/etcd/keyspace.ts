// The responses of /v1/etcd, and etcd's keys as text. A key is arbitrary bytes, so the page writes
// a byte that is not printable as \x00, and a backslash as \\.

import { ask, Problem } from '../../api/client';
import { href } from '../../state/address.svelte';
import { isFolder, type KeySource } from '../keys/tree.svelte';
import { bytesOf } from '../keys/value';

export interface EtcdStatus {
  InUse: boolean;
  Servers: { ID: string; Name: string; ClientURL: string }[];
  Revision: number;
  CompactRevision: number;
  Keys: number;
  Leases: number;
  HistoryBytes: number;
  Authentication: boolean;
  Importing: boolean;
  Alarms: { Type: string }[];
}

/** `Key` and `Value` are base64. */
export interface EtcdKey {
  Key: string;
  CreateRevision: number;
  ModRevision: number;
  Version: number;
  Lease: string;
  Value?: string;
}

export interface EtcdKeys {
  Keys: EtcdKey[];
  More: boolean;
}

export interface EtcdChanges {
  /** The version of a deletion is 0. */
  Changes: EtcdKey[];
  Truncated: boolean;
  Next: number;
}

export interface EtcdLeases {
  Leases: { ID: string; GrantedTTL: number }[];
  More: boolean;
}

export interface EtcdLease {
  GrantedTTL: number;
  TTL: number;
  Keys: string[];
  More: boolean;
}

/** A token that may not read the status may still read keys. */
export async function isEtcdInUse(): Promise<boolean> {
  try {
    return (await ask<EtcdStatus>('/v1/etcd/status')).data.InUse;
  } catch (error) {
    if (!(error instanceof Problem && error.isForbidden)) throw error;
    return (await ask<EtcdKeys>('/v1/etcd/keys?limit=1')).data.Keys.length > 0;
  }
}

const encoder = new TextEncoder();

function written(bytes: Iterable<number>, mark: string): string {
  return Array.from(bytes, (one) => mark + one.toString(16).padStart(2, '0')).join('');
}

/** Converts a key in base64 to text. Each segment is converted alone, so that the text of a key
 * begins with the text of its folder. */
export function nameOf(base64: string): string {
  return atob(base64).split('/').map(segmentText).join('/');
}

function segmentText(segment: string): string {
  const bytes = bytesOf(btoa(segment));
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
      .decode(bytes)
      .replace(/\\|\p{C}/gu, (one) =>
        one === '\\' ? '\\\\' : written(encoder.encode(one), '\\x'),
      );
  } catch {
    return Array.from(bytes, (one) => {
      if (one < 32 || one > 126) return written([one], '\\x');
      return String.fromCharCode(one).replace('\\', '\\\\');
    }).join('');
  }
}

/** Converts the text of a key to the value of a query parameter. */
export function parameterOf(name: string): string {
  return name.replace(/\\x([\da-f]{2})|\\\\|[^]/giu, (one, digits?: string) =>
    digits ? `%${digits}` : written(encoder.encode(one === '\\\\' ? '\\' : one), '%'),
  );
}

export const keyHref = (name: string) => href(['etcd', 'key'], { name });
/** The page of a key, or the list of the keys in a folder. */
export const entryHref = (name: string) =>
  isFolder(name) ? href(['etcd'], { prefix: name }) : keyHref(name);
export const leaseHref = (id: string) => href(['etcd', 'leases', id]);

export const etcdKeys: KeySource = {
  largestPage: 1000,
  async list(prefix, after, limit, signal) {
    const range = `prefix=${parameterOf(prefix)}&after=${parameterOf(after)}`;
    const path = `/v1/etcd/keys?${range}&separator=/&limit=${limit}`;
    const { data, isPartial } = await ask<EtcdKeys>(path, signal && { signal });
    return { keys: data.Keys.map((one) => nameOf(one.Key)), hasMore: data.More, isPartial };
  },
  shortened: (key) => (key.match(/\\x[\da-f]{2}|\\\\|[^]/giu) ?? []).slice(0, -1).join(''),
};
