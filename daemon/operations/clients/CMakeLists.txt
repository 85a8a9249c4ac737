conclave_library(COLD
  DEPS base_core base_run base_jobs api_model api_rpc daemon_replica daemon_members api_codec
       api_audit api_rest daemon_acl daemon_zookeeper_service daemon_http daemon_subsystem
       daemon_problems fmt::fmt)
