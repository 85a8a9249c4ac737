conclave_library(COLD
  DEPS base_core base_run base_jobs base_net raft_core api_model api_acl api_rpc daemon_command
       daemon_store daemon_tables daemon_state daemon_consul_snapshot daemon_replica daemon_members
       fmt::fmt)
