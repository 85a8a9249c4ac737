// The pages, in menu order.

import type { Component } from 'svelte';
import Access from '../pages/access/Access.svelte';
import Changes from '../pages/changes/Changes.svelte';
import Etcd from '../pages/etcd/Etcd.svelte';
import { isEtcdInUse } from '../pages/etcd/keyspace';
import Jobs from '../pages/jobs/Jobs.svelte';
import Keys from '../pages/keys/Keys.svelte';
import Locks from '../pages/locks/Locks.svelte';
import Nodes from '../pages/nodes/Nodes.svelte';
import Operations from '../pages/operations/Operations.svelte';
import Overview from '../pages/overview/Overview.svelte';
import Services from '../pages/services/Services.svelte';
import { isZooKeeperInUse } from '../pages/zookeeper/znodes';
import ZooKeeper from '../pages/zookeeper/ZooKeeper.svelte';

export type PageName =
  | 'overview'
  | 'services'
  | 'nodes'
  | 'keys'
  | 'locks'
  | 'jobs'
  | 'changes'
  | 'access'
  | 'operations'
  | 'etcd'
  | 'zookeeper';

export const pages: Record<PageName, Component> = {
  overview: Overview,
  services: Services,
  nodes: Nodes,
  keys: Keys,
  locks: Locks,
  jobs: Jobs,
  changes: Changes,
  access: Access,
  operations: Operations,
  etcd: Etcd,
  zookeeper: ZooKeeper,
};
export const allPageNames = Object.keys(pages) as PageName[];
/** The pages that the menu has only while their protocol is in use. */
export const optionalPages = new Map<PageName, () => Promise<boolean>>([
  ['etcd', isEtcdInUse],
  ['zookeeper', isZooKeeperInUse],
]);
/** The pages that the menu always has. */
export const pageNames: PageName[] = allPageNames.filter((name) => !optionalPages.has(name));
