conclave_library(
  DEPS base_core base_run base_net api_model api_zookeeper api_http api_rpc
       daemon_zookeeper_connection daemon_request daemon_state daemon_tables
       daemon_zookeeper_service fmt::fmt)
