conclave_library(
  DEPS base_core base_run base_net api_model api_codec api_query api_acl api_http api_audit api_rest
       api_rpc api_locks api_formats_archive api_etcd api_zookeeper daemon_command daemon_store
       daemon_tables daemon_state daemon_read daemon_snapshot daemon_consul_snapshot daemon_replica
       daemon_request daemon_members daemon_security daemon_stream daemon_locks daemon_acl
       daemon_etcd_service daemon_federation daemon_zookeeper_service daemon_zookeeper_server
       daemon_agentless fmt::fmt PkgConfig::RE2)
