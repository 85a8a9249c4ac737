conclave_library(
  DEPS base_core base_run api_model api_codec api_query api_rest api_rpc daemon_store
       daemon_tables daemon_state daemon_read daemon_replica daemon_request daemon_http agent_dns)
