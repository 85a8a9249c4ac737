// The responses of /v1/zookeeper, and ZooKeeper's notations.

import { ask, Problem } from '../../api/client';
import { href } from '../../state/address.svelte';

export interface TreeStatus {
  InUse: boolean;
  Servers: { ID: string; Name: string; Address: string; TLSAddress: string }[];
  Zxid: number;
  Nodes: number;
  Ephemerals: number;
  Sessions: number;
  DataBytes: number;
  Importing: boolean;
  BrokenIdentities: number;
}

export interface Znode {
  Kind: 'persistent' | 'ephemeral' | 'container' | 'ttl';
  Owner: string;
  TTLMilliseconds: number;
  Czxid: number;
  Mzxid: number;
  Pzxid: number;
  Ctime: number;
  Mtime: number;
  Version: number;
  Cversion: number;
  Aversion: number;
  NumChildren: number;
  ACL: { Perms: number; Scheme: string; ID: string }[];
  /** Base64. */
  Data: string | null;
  Children: string[];
  More: boolean;
}

export interface Session {
  ID: string;
  TimeoutMilliseconds: number;
  Server: string;
  Client: string;
  Ephemerals: number;
  Paths?: string[];
}

export interface Sessions {
  Sessions: Session[];
  More: boolean;
}

export interface Watches {
  Watches: { Path: string; Session: string; Server: string; Kinds: string[] }[];
  More: boolean;
  Unreachable: string[];
}

/** A token that may not read the status may still read nodes. Every tree has /zookeeper. */
export async function isZooKeeperInUse(): Promise<boolean> {
  try {
    return (await ask<TreeStatus>('/v1/zookeeper/status')).data.InUse;
  } catch (error) {
    if (!(error instanceof Problem && error.isForbidden)) throw error;
    return (await ask<Znode>('/v1/zookeeper/node?path=/&limit=1')).data.NumChildren > 1;
  }
}

export const childPath = (parent: string, name: string) =>
  `${parent === '/' ? '' : parent}/${name}`;

/** ZooKeeper's tools print zxids in hexadecimal. */
export const zxidText = (zxid: number) => `0x${zxid.toString(16)}`;

const permissionBits = { c: 4, d: 8, r: 1, w: 2, a: 16 };

/** Formats the permissions of an ACL entry as getAcl does: "cdrwa". */
export function permissionsText(bits: number): string {
  return Object.entries(permissionBits)
    .map(([letter, bit]) => (bits & bit ? letter : ''))
    .join('');
}

export const nodeHref = (path: string) => href(['zookeeper'], { path: path === '/' ? '' : path });
export const sessionHref = (id: string) => href(['zookeeper', 'sessions', id]);
