conclave_library(HOT DEPS daemon_etcd_service fmt::fmt)
