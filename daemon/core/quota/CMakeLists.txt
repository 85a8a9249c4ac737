conclave_library(
  DEPS base_core api_model api_etcd api_zookeeper daemon_command daemon_store daemon_tables
       fmt::fmt)
