conclave_library(
  DEPS base_core base_run base_jobs base_net raft_core api_model api_acl api_rpc daemon_command
       daemon_store daemon_tables daemon_state daemon_replica api_formats_archive fmt::fmt)
