conclave_library(HOT DEPS daemon_keyspace fmt::fmt)
