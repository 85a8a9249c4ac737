conclave_library(COLD
  DEPS base_core base_run api_model api_formats_etcd daemon_snapshot daemon_tables)
