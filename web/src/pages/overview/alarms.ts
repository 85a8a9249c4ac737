// Derives the cluster's alarms, most severe first, each with a suggested fix.

import { summary } from '../../api/health';
import type {
  AutopilotState,
  BackupReport,
  Check,
  Federation,
  Metrics,
  RaftServer,
  ServiceSummary,
  VerificationReport,
} from '../../api/types';
import { href } from '../../state/address.svelte';
import { bytes, count, duration, goDuration, number, t, words } from '../../texts/text.svelte';
import { backupAlarms, verificationAlarms } from './safety';

export interface Alarm {
  id: string;
  title: string;
  hint: string;
  status: 'critical' | 'warning';
  /** Link to the page with the details. */
  href?: string;
}

const freeBytesMin = 2e9;
const slowMilliseconds = 500;
const namesMax = 4;

export function gauge(metrics: Metrics | undefined, name: string): number | undefined {
  return metrics?.Gauges.find((one) => one.Name === name)?.Value;
}
export function rate(metrics: Metrics | undefined, name: string): number {
  return metrics?.Counters.find((one) => one.Name === name)?.Rate ?? 0;
}
/** Returns the mean in milliseconds, or undefined if there are no samples. */
export function mean(metrics: Metrics | undefined, name: string): number | undefined {
  const sample = metrics?.Samples.find((one) => one.Name === name);
  return sample && sample.Count > 0 ? sample.Mean : undefined;
}

/** Returns how many log entries the server is behind the leader. */
export function behind(server: RaftServer, state: AutopilotState): number {
  return Math.max(0, (state.Servers[state.Leader]?.LastIndex ?? 0) - server.LastIndex);
}

function* serverAlarms(state: AutopilotState): Generator<Alarm> {
  const servers = Object.values(state.Servers);
  for (const server of servers) {
    const isDead = server.NodeStatus !== 'alive';
    if (server.Healthy && !isDead) continue;
    const values = {
      name: server.Name,
      contact: duration(goDuration(server.LastContact)),
      behind: number(behind(server, state)),
    };
    const kind = isDead ? 'dead' : 'server';
    yield {
      id: server.ID,
      title: t(`overview.alarm.${kind}`, values),
      hint: t(`overview.alarm.${kind}.hint`, values),
      status: 'critical',
      href: href(['operations']),
    };
  }
  if (servers.length >= 2 && state.FailureTolerance === 0) {
    yield {
      id: 'tolerance',
      title: t('overview.alarm.tolerance'),
      hint: t('overview.alarm.tolerance.hint'),
      status: 'critical',
    };
  }
}

function* federationAlarms(federation: Federation): Generator<Alarm> {
  for (const { Name: name, Up, Problem: hint } of federation.Datacenters) {
    const title = t('datacenters.alarm', { name });
    if (!Up) yield { id: `datacenter ${name}`, title, hint, status: 'critical' };
  }
  for (const { Datacenter: name, Problem: hint } of federation.Mirrors) {
    const title = t('mirrors.alarm', { name });
    if (hint) yield { id: `mirror ${name}`, title, hint, status: 'critical' };
  }
  const hint = federation.ReplicationProblem;
  if (hint) yield { id: 'replication', title: t('datacenters.alarm.acl'), hint, status: 'warning' };
}

function* metricAlarms(metrics: Metrics, name: string): Generator<Alarm> {
  const free = gauge(metrics, 'conclave.disk.free_bytes') ?? Infinity;
  const slow = mean(metrics, 'consul.raft.commitTime') ?? 0;
  const rows = [
    ['full', rate(metrics, 'conclave.replica.refused_growth') > 0, 'critical'],
    ['disk', free < freeBytesMin, 'critical'],
    ['audit', (gauge(metrics, 'conclave.audit.failing') ?? 0) > 0, 'warning'],
    ['slow', slow > slowMilliseconds, 'warning'],
  ] as const;
  const values = { name, free: bytes(Math.min(free, Number.MAX_VALUE)), time: duration(slow) };
  for (const [kind, isOn, status] of rows) {
    if (!isOn) continue;
    const title = t(`overview.alarm.${kind}`, values);
    yield { id: kind, title, hint: t(`overview.alarm.${kind}.hint`, values), status };
  }
}

const names = (list: string[]) =>
  new Intl.ListFormat(words.language, { type: 'conjunction' }).format(list);

/** A failing node check makes all instances on the node critical, but raises only one alarm. */
function* nodeAlarms(checks: Check[], services: ServiceSummary[]): Generator<Alarm> {
  const failing = checks.filter((one) => !one.ServiceID);
  const onNode = new Map(failing.map((check): [string, string[]] => [check.Node, []]));
  for (const { Name, Nodes } of services) Nodes.forEach((node) => onNode.get(node)?.push(Name));
  for (const check of failing) {
    const isGone = check.CheckID === 'serfHealth';
    const here = onNode.get(check.Node) ?? [];
    const hidden = here.length - namesMax;
    const more = hidden > 0 ? [t('common.more', { count: number(hidden) })] : [];
    const place = { services: names([...here.slice(0, namesMax), ...more]) };
    const text = here.length > 0 ? t('overview.alarm.node.hint', place) : '';
    yield {
      id: `node ${check.Node} ${check.CheckID}`,
      title: isGone
        ? t('overview.alarm.node', { name: check.Node })
        : `${check.Node}: ${check.Name || check.CheckID}`,
      hint: [isGone ? '' : summary(check), text].filter(Boolean).join(' '),
      status: 'warning',
      href: href(['nodes', check.Node]),
    };
  }
}

function* serviceAlarms(checks: Check[], services: ServiceSummary[]): Generator<Alarm> {
  const byService = Map.groupBy(checks, (check) => check.ServiceName);
  for (const one of services) {
    const isDown = one.InstancesCritical === one.InstanceCount;
    const own = byService.get(one.Name)?.[0];
    if (one.InstancesCritical === 0 || !(own || isDown)) continue;
    yield {
      id: `service ${one.Name}`,
      title: t(isDown ? 'overview.alarm.service.all' : 'overview.alarm.service', {
        name: one.Name,
        bad: number(one.InstancesCritical),
        all: number(one.InstanceCount),
      }),
      hint: own ? `${own.Node}: ${summary(own) || own.Name}` : '',
      status: isDown ? 'critical' : 'warning',
      href: href(['services', one.Name]),
    };
  }
}

/** The inputs to alarms(). A field is undefined if its data is unavailable. */
export interface Known {
  servers: AutopilotState | undefined;
  federation: Federation | undefined;
  backup: BackupReport | undefined;
  verification: VerificationReport | undefined;
  metrics: Metrics | undefined;
  services: ServiceSummary[] | undefined;
  /** Critical checks only. */
  checks: Check[] | undefined;
  /** The node that reported the metrics. */
  node: string;
}

export function alarms(known: Known): Alarm[] {
  const { servers, federation, metrics, services = [], checks = [], node } = known;
  const found = [
    ...(servers ? serverAlarms(servers) : []),
    ...(known.verification ? verificationAlarms(known.verification) : []),
    ...(known.backup ? backupAlarms(known.backup) : []),
    ...(federation ? federationAlarms(federation) : []),
    ...(metrics ? metricAlarms(metrics, node) : []),
    ...serviceAlarms(checks, services),
    ...nodeAlarms(checks, services),
  ];
  return found.sort((a, b) => Number(a.status === 'warning') - Number(b.status === 'warning'));
}

export function headline(found: Alarm[]): string {
  return found.length === 0 ? t('overview.well') : count(found.length, 'overview.attention');
}
