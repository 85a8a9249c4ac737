conclave_library(COLD
  DEPS base_core base_run base_jobs raft_wal api_rpc daemon_store daemon_snapshot daemon_replica
       daemon_members)
