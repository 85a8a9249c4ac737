conclave_test(
  NAME unit_daemon_replica
  LABEL unit
  SOURCES
    client_proposal_test.cc disk_watch_test.cc fair_share_test.cc
    agent_order_test.cc follower_read_test.cc forward_test.cc leadership_test.cc no_host_test.cc
    parts_test.cc raft_replica_test.cc read_gate_test.cc readiness_test.cc restore_test.cc
    snapshot_transfer_test.cc
  DEPS daemon_replica tests_simulation_raft_cluster)
