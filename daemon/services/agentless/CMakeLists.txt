conclave_library(
  DEPS base_core base_run base_jobs api_model api_codec api_acl api_http api_rpc daemon_command
       daemon_store daemon_tables daemon_state daemon_replica daemon_expiry daemon_request
       agent_rules base_net fmt::fmt)
