conclave_library(
  HOT DEPS base_core api_zookeeper daemon_command daemon_store daemon_tables daemon_state
  daemon_quota daemon_request)
