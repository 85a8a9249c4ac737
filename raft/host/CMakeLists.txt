conclave_library(HOT DEPS base_core raft_core)
