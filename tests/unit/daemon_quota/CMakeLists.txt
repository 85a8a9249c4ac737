conclave_test(
  NAME unit_daemon_quota
  LABEL unit
  SOURCES command_rules_test.cc space_test.cc
  DEPS daemon_quota daemon_replica daemon_request daemon_space daemon_state daemon_store)
