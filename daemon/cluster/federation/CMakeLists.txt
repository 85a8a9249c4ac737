conclave_library(
  DEPS base_core base_run base_jobs base_net api_model api_codec api_query api_acl api_http api_rest
       api_rpc daemon_command daemon_store daemon_tables daemon_state daemon_read daemon_replica
       daemon_request daemon_members fmt::fmt)
