conclave_library(
  DEPS base_core base_run api_model api_rpc daemon_store daemon_state daemon_replica)
