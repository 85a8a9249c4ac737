conclave_library(
  DEPS base_core base_run base_jobs api_model api_zookeeper api_acl api_audit api_admission api_rpc
       daemon_store daemon_tables daemon_state daemon_replica daemon_expiry daemon_request
       daemon_command daemon_zookeeper_connection fmt::fmt ${GSSAPI})
