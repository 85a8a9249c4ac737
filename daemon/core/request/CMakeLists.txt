conclave_library(
  DEPS base_core base_run api_model api_query api_acl api_audit api_admission daemon_command
       daemon_store daemon_tables daemon_state daemon_read daemon_snapshot daemon_replica
       daemon_quota daemon_expiry api_zookeeper fmt::fmt)
