conclave_library(HOT DEPS base_core api_model api_etcd daemon_command daemon_store daemon_tables)
