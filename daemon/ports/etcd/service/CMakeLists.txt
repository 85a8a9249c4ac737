conclave_library(
  DEPS base_core base_run base_jobs api_model api_etcd api_acl api_audit api_grpc api_rpc
       daemon_command daemon_store daemon_tables daemon_state daemon_replica daemon_expiry
       daemon_request fmt::fmt OpenSSL::Crypto PkgConfig::CRYPT)
