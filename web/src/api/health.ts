// Helpers for health check statuses.

import type { Check, Instance, ServiceSummary, Status } from './types';

const ranks: Record<Status, number> = { critical: 0, warning: 1, passing: 2 };

/** Returns the worst status of the checks, or passing if there are none. */
export function worst(checks: { Status: Status }[]): Status {
  const sorted = checks.map((check) => check.Status).sort((a, b) => ranks[a] - ranks[b]);
  return sorted[0] ?? 'passing';
}

export function byStatus<T>(statusOf: (item: T) => Status): (a: T, b: T) => number {
  return (a, b) => ranks[statusOf(a)] - ranks[statusOf(b)];
}

/** As in `conclave doctor`, a service is critical only if none of its instances is healthy. */
export function statusOf(service: ServiceSummary): Status {
  if (service.InstancesPassing === service.InstanceCount) return 'passing';
  return service.InstancesCritical === service.InstanceCount ? 'critical' : 'warning';
}

/** Orders services by their share of critical instances, and then of those with warnings. */
export function byDamage(a: ServiceSummary, b: ServiceSummary): number {
  const by = (kind: 'InstancesCritical' | 'InstancesWarning') =>
    b[kind] / b.InstanceCount - a[kind] / a.InstanceCount;
  return by('InstancesCritical') || by('InstancesWarning');
}

/** Returns the instance's address as host:port. */
export function endpoint({ Node, Service }: Instance): string {
  const address = Service.Address || Node.Address;
  const host = address.includes(':') ? `[${address}]` : address;
  return Service.Port > 0 ? `${host}:${Service.Port}` : host;
}

/** Returns the first line of the check's output or notes. For maintenance it returns both, which
 * say why and who. */
export function summary(check: Check): string {
  if (isMaintenance(check)) return [check.Notes, check.Output].filter(Boolean).join(' · ');
  return (check.Output || check.Notes).trim().split('\n', 1)[0] ?? '';
}

export function isMaintenance({ CheckID, Status }: Check): boolean {
  return Status === 'critical' && /^_(node_maintenance$|service_maintenance:)/.test(CheckID);
}

/** True for the maintenance that `conclave run` holds while its process stops. */
export function isDrain(check: Check): boolean {
  return check.Notes.startsWith('The process is draining before it stops');
}
