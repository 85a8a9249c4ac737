conclave_library(
  DEPS base_core base_run base_jobs api_model api_rpc raft_core raft_host daemon_command
       daemon_store daemon_tables daemon_state daemon_quota daemon_snapshot daemon_consul_snapshot)
