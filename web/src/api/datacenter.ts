// The datacenter that the pages show: the agent's own, or the one in the page's ?dc parameter.

import { linkedDatacenter } from '../state/address.svelte';
import { apiRoot } from './root';

/** This needs no token. The agent's own datacenter is first. */
async function listDatacenters(): Promise<string[]> {
  try {
    const signal = AbortSignal.timeout(5000);
    const response = await fetch(`${apiRoot}/v1/catalog/datacenters`, { signal });
    return response.ok ? ((await response.json()) as string[]) : [];
  } catch {
    return [];
  }
}

async function findRemote(): Promise<string> {
  const url = new URL(location.href);
  const chosen = url.searchParams.get('dc');
  const name = chosen ?? linkedDatacenter(url.hash);
  if (!name) return '';
  const names = await listDatacenters();
  if (name === names[0] || (chosen === null && !names.includes(name))) return '';
  url.searchParams.set('dc', name);
  history.replaceState(history.state, '', url);
  return name;
}

/** "" if the pages show the agent's own datacenter. */
export const remoteDatacenter = await findRemote();

/** Adds ?dc to a request. Endpoints below /v1/agent always answer for the agent itself, and logins
 * belong to the agent's datacenter. */
export function inDatacenter(target: string): string {
  const local = /^\/v1\/(agent\/|catalog\/datacenters|(internal\/)?acl\/(oidc|logout))/;
  if (!remoteDatacenter || local.test(target)) return target;
  return `${target}${target.includes('?') ? '&' : '?'}dc=${encodeURIComponent(remoteDatacenter)}`;
}

/** The URL of that page in a datacenter. Following it loads the interface again, so that no data
 * or draft of one datacenter can end up in another. */
export function datacenterHref(name: string, page: string): string {
  return `?dc=${encodeURIComponent(name)}#/${page}`;
}
