// Which instances get traffic. These are the rules of api/query/routing.h.

import { worst } from '../../api/health';
import type { Instance } from '../../api/types';

export type NoTraffic = 'critical' | 'weight' | 'port' | 'address';

function isIpAddress(address: string): boolean {
  if (!address.includes(':')) {
    const parts = address.split('.');
    return parts.length === 4 && parts.every((one) => /^(0|[1-9]\d*)$/.test(one) && +one < 256);
  }
  const bare = address.replace(/^\[(.*)\]$/, '$1');
  return /^[\da-f:.]+$/i.test(bare) && URL.canParse(`http://[${bare}]`);
}

/** Returns the reason why xDS clients do not get the instance, if there is one. */
export function noTraffic({ Node, Service, Checks }: Instance): NoTraffic | undefined {
  const status = worst(Checks);
  if (status === 'critical') return 'critical';
  if (Service.Weights[status === 'warning' ? 'Warning' : 'Passing'] <= 0) return 'weight';
  if (Service.Port < 1 || Service.Port > 65535) return 'port';
  return isIpAddress(Service.Address || Node.Address) ? undefined : 'address';
}

/** Counts the instances of a zone, and says whether the zone's clients stay in it. */
export function zoneHealth(instances: Instance[], zone: string) {
  const own = instances.filter(
    (one) => one.Service.Locality?.Zone.toLowerCase() === zone.toLowerCase(),
  );
  const healthy = own.filter(
    (one) => !['critical', 'weight'].includes(noTraffic(one) ?? ''),
  ).length;
  return { healthy, all: own.length, isEnough: healthy > 0 && 2 * healthy >= own.length };
}
