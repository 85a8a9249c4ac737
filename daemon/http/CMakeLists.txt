conclave_library(
  DEPS base_core base_net base_run api_acl api_archive api_audit api_claims api_model api_codec
       api_http api_query api_rest api_rpc daemon_access daemon_command daemon_consul daemon_leases
       daemon_members daemon_read daemon_replica daemon_snapshot daemon_state daemon_store
       daemon_stream daemon_tables fmt::fmt PkgConfig::RE2)
