// What the HTTP API answers (docs/api), as far as pages show it.

export type Status = 'passing' | 'warning' | 'critical';

export interface ServiceSummary {
  Name: string;
  Tags: string[];
  Nodes: string[];
  InstanceCount: number;
  InstancesPassing: number;
  InstancesWarning: number;
  InstancesCritical: number;
}

export interface CatalogNode {
  ID: string;
  Node: string;
  Address: string;
  Datacenter: string;
  Meta: Record<string, string> | null;
  TaggedAddresses: Record<string, string> | null;
}

export interface Check {
  Node: string;
  CheckID: string;
  Name: string;
  Status: Status;
  Notes: string;
  Output: string;
  ServiceID: string;
  ServiceName: string;
  Type: string;
  Interval: string;
}

export interface CatalogService {
  ID: string;
  Service: string;
  Tags: string[];
  Address: string;
  Port: number;
  Meta: Record<string, string> | null;
}

export interface Instance {
  Node: CatalogNode;
  Service: CatalogService;
  Checks: Check[];
}

export interface Member {
  Name: string;
  Addr: string;
  Port: number;
  Tags: Record<string, string>;
  Status: number;
}

export interface RaftServer {
  ID: string;
  Name: string;
  Address: string;
  NodeStatus: string;
  Version: string;
  LastContact: string;
  LastIndex: number;
  Healthy: boolean;
  StableSince: string;
  Status: 'leader' | 'voter' | 'non-voter';
  PercentReceived?: number;
}

export interface AutopilotState {
  Healthy: boolean;
  FailureTolerance: number;
  Servers: Record<string, RaftServer>;
  Leader: string;
}

export interface Metric {
  Name: string;
  Labels: Record<string, string>;
}

export interface Metrics {
  Gauges: (Metric & { Value: number })[];
  Counters: (Metric & { Count: number; Rate: number })[];
  Samples: (Metric & { Count: number; Mean: number; Max: number })[];
}

export interface Self {
  Config: { Datacenter: string; NodeName: string; Server: boolean };
  Stats: Record<string, Record<string, string>>;
}

export interface KeyEntry {
  Key: string;
  Value: string | null;
  /** 64 bits, as text. */
  Flags: string;
  LockIndex: number;
  Session?: string;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface Session {
  ID: string;
  Name: string;
  Node: string;
  TTL: string;
  Behavior: 'release' | 'delete';
  /** Nanoseconds. */
  LockDelay: number;
  NodeChecks: string[] | null;
  ServiceChecks: { ID: string }[] | null;
  CreateIndex: number;
}

/** A key that a session has locked. */
export interface HeldKey {
  Key: string;
  Fence: number;
  Session: string;
  /** Of the session; empty for who may not see it. */
  Name: string;
  Node: string;
  Since?: string;
}

export interface Link {
  ID?: string;
  Name: string;
}

export interface Policy {
  ID: string;
  Name: string;
  Description: string;
  Rules?: string;
  ModifyIndex: number;
}

export interface Role {
  ID: string;
  Name: string;
  Description: string;
  Policies?: Link[];
  ServiceIdentities?: { ServiceName: string }[];
  NodeIdentities?: { NodeName: string; Datacenter: string }[];
  TemplatedPolicies?: { TemplateName: string }[];
}

export interface AclToken extends Omit<Role, 'ID' | 'Name'> {
  AccessorID: string;
  SecretID: string;
  Roles?: Link[];
  AuthMethod?: string;
  ExpirationTime?: string;
  CreateTime: string;
}

export interface AutopilotConfiguration {
  CleanupDeadServers: boolean;
  LastContactThreshold: string;
  MaxTrailingLogs: number;
  MinQuorum: number;
  ServerStabilizationTime: string;
  ModifyIndex: number;
}

export interface ConfigurationReport {
  Servers: { ID: string; Node: string; Error: string }[];
  Differences: { Setting: string; Values: Record<string, string> }[];
}

/** Who holds a lock with a queue, or waits for it. */
export interface LockClaim {
  Fence: number;
  Owner?: string;
  Label?: string;
  Text?: string;
  Since: string;
  /** How many may hold it at a time; 0: any number. */
  Limit: number;
  /** All that were taken together. */
  Locks: string[];
  Session?: string;
  TTL?: string;
  Times: number;
  /** By a restore: it only keeps others out until its time is over. */
  Revoked?: boolean;
}

export type TaskState = 'ready' | 'taken' | 'delayed' | 'behind' | 'dead';

export interface QueueTask {
  Task: number;
  State: TaskState;
  Order?: string;
  Since: string;
  Failures: number;
  Attempts: number;
  Worker?: string;
}

export interface QueueSummary {
  Queue: string;
  Ready: number;
  Taken: number;
  Delayed: number;
  Behind: number;
  Dead: number;
  /** When the oldest task that is ready was put. */
  Oldest?: string;
}

export interface QueueInfo extends QueueSummary {
  Tasks: QueueTask[];
}

export interface OnceRun {
  Fence: number;
  Period: string;
  Host: string;
  State: 'running' | 'succeeded' | 'failed' | 'lost';
  Began: string;
  Duration?: string;
  ExitCode?: number;
}

export interface OnceJob {
  Name: string;
  Per: string;
  /** Periods in a row that ended without a successful run. */
  Missed: number;
  /** Newest first. */
  Runs: OnceRun[];
}

export interface LockSummary {
  Lock: string;
  Holding: number;
  /** The first of them. */
  Holders: LockClaim[];
  Waiting: number;
}

export interface LockInfo {
  Lock: string;
  Holders: LockClaim[];
  Waiting: number;
  Queue: LockClaim[];
}

/** What was written to a key. */
export interface KeyVersion {
  Revision: number;
  Operation: string;
  Time: string;
  By?: string;
  /** 64 bits, as text. */
  Flags?: string;
  /** Missing: the key was deleted, or its values are not kept. */
  Value?: string | null;
}
