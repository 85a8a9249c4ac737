conclave_test(NAME unit_daemon_members LABEL unit
  SOURCES autopilot_test.cc
          access_test.cc bootstrap_test.cc joining_test.cc keyring_test.cc leases_test.cc
          member_index_test.cc membership_test.cc node_tokens_test.cc places_test.cc rules_test.cc
          search_report_test.cc security_test.cc test_cluster.cc feature_demand_test.cc
          quorum_guard_test.cc lease_rule_test.cc paced_fleet_test.cc convergence_test.cc
          history_test.cc silence_rule_test.cc
  DEPS daemon_members daemon_security daemon_store)
conclave_test(NAME unit_daemon_lookout LABEL unit
  SOURCES lookout_test.cc
  DEPS daemon_members)
