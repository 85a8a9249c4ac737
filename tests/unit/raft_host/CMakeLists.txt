conclave_test(
  NAME unit_raft_host
  LABEL unit
  SOURCES host_test.cc
  DEPS raft_host tests_simulation_raft_cluster)
