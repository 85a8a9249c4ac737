conclave_test(
  NAME unit_raft_core
  LABEL unit
  SOURCES configuration_test.cc log_read_test.cc log_test.cc membership_test.cc node_test.cc
  DEPS raft_core tests_simulation_raft_cluster)
