conclave_library(
  DEPS base_core base_run api_model api_rpc raft_core daemon_command daemon_members daemon_replica
       daemon_state daemon_store)
