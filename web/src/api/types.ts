// Response types of the HTTP API (docs/reference/api), limited to the fields that the UI uses.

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
  Ports?: { Name: string; Port: number; Default: boolean }[];
  Weights: { Passing: number; Warning: number };
  Locality: { Region: string; Zone: string } | null;
  Meta: Record<string, string> | null;
}

export interface Instance {
  Node: CatalogNode;
  Service: CatalogService;
  Checks: Check[];
}

/** The server's decision about which instances of a service get traffic. */
export interface Traffic {
  Instances: {
    Node: string;
    ID: string;
    Traffic: 'served' | 'maintenance' | 'critical' | 'zero_weight' | 'no_port' | 'no_address';
    Panic: boolean;
  }[];
  Zones: {
    Zone: string;
    Registered: number;
    Healthy: number;
    HealthyElsewhere: number;
    LeftBy: string[];
  }[];
}

export interface SecurityReport {
  Nodes: { ID: string; Version: string }[] | null;
}

export interface RestorePlan {
  Keys: number;
  Nodes: number;
  Services: number;
  Sessions: number;
  Tasks: number;
  Notes: string[];
  Deleted: string;
  Returning: string[];
  /** Servers before 0.6.0 omit it. */
  Origin?: {
    SourceID: string;
    SourceDatacenter: string;
    TargetID: string;
    TargetDatacenter: string;
    Foreign: boolean;
    Refusal: string;
  };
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
  ReadReplica: boolean;
  RedundancyZone?: string;
}

export interface Federation {
  Datacenter: string;
  Primary: string;
  Datacenters: {
    Name: string;
    Up: boolean;
    Via: string;
    RTTMilliseconds: number;
    Servers: number;
    ServersUp: number;
    Problem: string;
  }[];
  Mirrors: {
    Datacenter: string;
    Subjects: string[];
    Status: 'loading' | 'following' | 'behind' | 'stopped';
    AgeMilliseconds: number;
    Problem: string;
  }[];
  ReplicationProblem: string;
}

export interface AutopilotState {
  Healthy: boolean;
  FailureTolerance: number;
  Servers: Record<string, RaftServer>;
  Leader: string;
}

export interface ClusterProblem {
  Name: string;
  Severity: 'critical' | 'warning';
  Kind: 'cluster' | 'node' | 'service' | 'job' | 'queue' | 'lock' | 'datacenter';
  Object: string;
  Since: string;
  Evidence: string;
  Remedy: string;
  Command: string;
}

export interface ProblemReport {
  CheckedAt: string;
  /** Most severe first. */
  Problems: ClusterProblem[];
  /** Facts that are worth knowing, but are no problems. */
  Notes: string[];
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
  /** A 64-bit integer, as a string. */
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
  /** The session's name. Empty if the token may not read the session. */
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
  ServiceIdentities?: { ServiceName: string; Datacenters?: string[] | null }[];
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

/** A holder or waiter of a fair lock. */
export interface LockRequest {
  Fence: number;
  Owner?: string;
  Label?: string;
  Text?: string;
  Since: string;
  /** Maximum concurrent holders, or 0 for no limit. */
  Limit: number;
  /** All locks that were requested together. */
  Locks: string[];
  Session?: string;
  TTL?: string;
  Times: number;
  /** Revoked by a snapshot restore. The hold only blocks other clients until it expires. */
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
  /** When the oldest ready task was enqueued. */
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
  /** Only for calendar periods: "month", and the time zone. */
  Unit?: string;
  Zone?: string;
  /** Number of consecutive periods without a successful run. */
  Missed: number;
  /** Newest first. */
  Runs: OnceRun[];
}

export interface LockSummary {
  Lock: string;
  Holding: number;
  /** The first few holders. `Holding` is the total. */
  Holders: LockRequest[];
  Waiting: number;
}

export interface LockInfo {
  Lock: string;
  Holders: LockRequest[];
  Waiting: number;
  Queue: LockRequest[];
}

/** One version in a key's history. */
export interface KeyVersion {
  Revision: number;
  Operation: string;
  Time: string;
  By?: string;
  /** A 64-bit integer, as a string. */
  Flags?: string;
  /** Absent if the key was deleted or its values are not retained. */
  Value?: string | null;
}

export interface MetricsPoint {
  UnixTime: number;
  WritesPerSecond: number;
  LatencyP50Ms?: number;
  LatencyP99Ms?: number;
  BlockingQueries: number;
  Streams: number;
  EtcdWatches: number;
  ZooKeeperWatches: number;
  HasLeader: boolean;
  Leader: string;
  LeaderChanges: number;
  ChecksWarning: number;
  ChecksCritical: number;
}

export interface RecentMetrics {
  IntervalSeconds: number;
  UnixTime: number;
  Points: MetricsPoint[];
  Unanswered: { Node: string; Error: string }[];
}

export interface BackupReport {
  Enabled: boolean;
  Schedule: { Destination: string; Interval: string; Retain: number; PublicKey?: string } | null;
  Last: { Time: string; Server: string; Bytes: number } | null;
  AgeSeconds: number;
  Overdue: boolean;
  RestorableUntil: string;
  LagSeconds: number;
  Lagging: boolean;
  Restorable?: { From: string; Until: string }[];
  Test?: { Time: string; Built: boolean; Error: string } | null;
  Running: { Phase: 'writing' | 'verifying' | 'uploading' | 'pruning'; DoneBytes: number } | null;
  Error: string;
}

export interface VerifiedServer {
  ID: string;
  Name: string;
  Status: 'agrees' | 'differs' | 'absent' | 'undecided';
  Problem: string;
  Ranges: { Table: string }[];
}

export interface VerificationReport {
  Interval: string;
  Running: { Percent: number } | null;
  Last: {
    Result: 'passed' | 'incomplete' | 'differed' | 'disagreement';
    Servers: VerifiedServer[];
  } | null;
  EndedAt: string;
  Summary: string;
  Advice: string;
  PassedAt: string;
  AgeSeconds: number;
  NextAt: string;
}

export interface ClientCounts {
  CPUSeconds: number;
  Requests: number;
  ReceivedBytes: number;
  SentBytes: number;
  Writes: number;
  WrittenBytes: number;
}

export interface ClientReport {
  Clients: {
    Name: string;
    Description?: string;
    PerSecond: ClientCounts;
    Total: ClientCounts;
    Connections: number;
    Watches: number;
    MemoryBytes: number;
  }[];
  More: boolean;
  Limits: { Client: string; CPU: number; Until: string }[];
  Unanswered: { Node: string; Error: string }[];
}
