# Prometheus alerting rules. Add this file to rule_files in prometheus.yml. The rules assume that
# the job that scrapes servers and agents is named "conclave", as in docs/metrics.md. Each alert has
# a runbook under its name in docs/operations.md.
groups:
  - name: conclave
    rules:
      - alert: ConclaveNoLeader
        expr: sum(consul_server_isLeader) < 1 or absent(consul_server_isLeader)
        for: 30s
        labels: {severity: page}
        annotations:
          summary: The cluster has no leader, so all writes fail
          runbook: docs/operations.md#conclavenoleader
      - alert: ConclaveNextFailureStopsWrites
        expr: max(consul_autopilot_failure_tolerance) == 0 and max(consul_raft_peers) >= 2
        for: 1m
        labels: {severity: page}
        annotations:
          summary: One more server failure will stop all writes
          runbook: docs/operations.md#conclavenextfailurestopswrites
      - alert: ConclaveWritesRefused
        expr: increase(conclave_replica_refused_growth[5m]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is rejecting writes for lack of space"
          runbook: docs/operations.md#conclavewritesrefused
      - alert: ConclaveServerUnhealthy
        expr: max(consul_autopilot_healthy) == 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: A server is down, unresponsive or lagging far behind the leader
          runbook: docs/operations.md#conclaveserverunhealthy
      - alert: ConclaveNodeDown
        expr: up{job="conclave"} == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is unreachable"
          runbook: docs/operations.md#conclavenodedown
      - alert: ConclaveDiskNearlyFull
        expr: conclave_disk_free_bytes < 2e9
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk space left"
          runbook: docs/operations.md#conclavedisknearlyfull
      - alert: ConclaveWritesSlow
        expr: consul_raft_commitTime{quantile="0.99"} > 500
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "p99 write latency is {{ $value | humanize }} ms"
          runbook: docs/operations.md#conclavewritesslow
      - alert: ConclaveLeaderUnstable
        expr: sum(increase(consul_raft_state_leader[1h])) > 2
        labels: {severity: ticket}
        annotations:
          summary: "The leader has changed {{ $value | humanize }} times in the last hour"
          runbook: docs/operations.md#conclaveleaderunstable
      - alert: ConclaveAuditLogFailing
        expr: conclave_audit_failing > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log"
          runbook: docs/operations.md#conclaveauditlogfailing
      - alert: ConclaveCheckFlaps
        expr: increase(conclave_checks_changes[15m]) > 5
        labels: {severity: ticket}
        annotations:
          summary: "Check {{ $labels.check }} is flapping"
          runbook: docs/operations.md#conclavecheckflaps
      - alert: ConclaveOnceMissed
        expr: max by (name) (conclave_once_missed_periods) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "Job {{ $labels.name }} has had no successful run for {{ $value }} periods"
          runbook: docs/operations.md#conclaveoncemissed
      - alert: ConclaveCertificateEnds
        expr: consul_agent_tls_cert_expiry < 43200
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook: docs/operations.md#conclavecertificateends
      - alert: ConclaveDatacenterDown
        expr: min by (datacenter) (conclave_datacenter_down) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Datacenter {{ $labels.datacenter }} cannot be reached"
          runbook: docs/operations.md#conclavedatacenterdown
      - alert: ConclaveMirrorBehind
        expr: min by (datacenter) (conclave_mirror_age_seconds) > 60
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The mirror of {{ $labels.datacenter }} is {{ $value | humanizeDuration }} old"
          runbook: docs/operations.md#conclavemirrorbehind
      - alert: ConclaveACLReplicationFailing
        expr: conclave_acl_replication_failing > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot copy tokens from the primary datacenter"
          runbook: docs/operations.md#conclaveaclreplicationfailing
      - alert: ConclaveZooKeeperSessionsExpiring
        # The share is of the peak, because expired sessions are no longer counted.
        expr: >-
          sum(increase(conclave_zookeeper_sessions_expired[10m])) > 10
          and sum(increase(conclave_zookeeper_sessions_expired[10m]))
          > 0.1 * max(max_over_time(conclave_zookeeper_sessions[10m]))
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanize }} ZooKeeper sessions have expired in the last 10 minutes"
          runbook: docs/operations.md#conclavezookeepersessionsexpiring
      - alert: ConclaveZooKeeperImportUnfinished
        expr: max(conclave_zookeeper_importing) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: An import has not finished, so the ZooKeeper port closes every connection
          runbook: docs/operations.md#conclavezookeeperimportunfinished
      # The next alerts take ages from the leader, because those of a server that is cut off grow.
      # All their metrics are 0 while the feature is off.
      - alert: ConclaveBackupOverdue
        expr: >-
          max((conclave_backup_age_seconds > 2 * conclave_backup_interval_seconds + 600)
          and on (instance) consul_server_isLeader == 1)
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "No backup snapshot has succeeded for {{ $value | humanizeDuration }}"
          runbook: docs/operations.md#conclavebackupoverdue
      - alert: ConclaveBackupLagging
        expr: max(conclave_backup_lag_seconds and on (instance) consul_server_isLeader == 1) > 300
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The writes of the last {{ $value | humanizeDuration }} are in no backup"
          runbook: docs/operations.md#conclavebackuplagging
      - alert: ConclaveBackupFailing
        # The window bridges the moments in which the job moves to another server.
        expr: max(max_over_time(conclave_backup_failing[3m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: Backups keep failing
          runbook: docs/operations.md#conclavebackupfailing
      - alert: ConclaveReplicasDisagree
        expr: >-
          max(conclave_verification_disagreement and on (instance) consul_server_isLeader == 1) > 0
        labels: {severity: page}
        annotations:
          summary: The servers have different states, and no majority agrees
          runbook: docs/operations.md#conclavereplicasdisagree
      - alert: ConclaveReplicaDiffered
        # The server heals itself, so the alert stays for an hour.
        expr: max(max_over_time(conclave_verification_differing_servers[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: The state of a server differed from that of the majority
          runbook: docs/operations.md#conclavereplicadiffered
      - alert: ConclaveVerificationOverdue
        expr: >-
          max((conclave_verification_age_seconds
          > 2 * (conclave_verification_interval_seconds > 0) + 3600)
          and on (instance) consul_server_isLeader == 1)
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "No verification of all replicas has passed for {{ $value | humanizeDuration }}"
          runbook: docs/operations.md#conclaveverificationoverdue
