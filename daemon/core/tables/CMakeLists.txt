conclave_library(HOT DEPS base_core api_model api_etcd api_zookeeper daemon_store fmt::fmt)
