conclave_library(COLD
  DEPS base_core base_run base_jobs api_model api_codec api_acl api_rpc api_etcd api_zookeeper
       daemon_command daemon_store daemon_tables daemon_quota daemon_read daemon_replica
       daemon_members api_query api_rest daemon_request daemon_http daemon_subsystem fmt::fmt)
