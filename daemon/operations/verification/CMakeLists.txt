conclave_library(COLD
  DEPS base_core base_run base_jobs api_model api_rpc raft_core daemon_command daemon_store
       daemon_tables daemon_state daemon_replica daemon_members api_codec api_rest daemon_request
       daemon_http daemon_subsystem daemon_problems)
