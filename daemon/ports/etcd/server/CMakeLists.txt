conclave_library(
  DEPS base_core base_run api_model api_etcd api_acl api_formats_archive api_http api_http2 api_grpc
       api_admission api_audit api_rest daemon_tables daemon_request daemon_members
       daemon_etcd_service daemon_etcd_snapshot fmt::fmt)
