// The responses of /v1/etcd, and etcd's keys as text. A key is arbitrary bytes, so the page writes
// a byte that is not printable as \x00, and a backslash as \\.

import { ask, Problem } from '../../api/client';
import { href } from '../../state/address.svelte';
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

/** Converts a key in base64 to text. */
export function nameOf(base64: string): string {
  const bytes = bytesOf(base64);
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
export const leaseHref = (id: string) => href(['etcd', 'leases', id]);
