conclave_library(HOT DEPS raft_core fmt::fmt)
