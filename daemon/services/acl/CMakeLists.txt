conclave_library(
  DEPS base_core base_run base_net api_model api_codec api_query api_acl api_http api_audit
       daemon_command daemon_store daemon_tables daemon_consul_snapshot daemon_request fmt::fmt)
