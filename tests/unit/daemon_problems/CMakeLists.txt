conclave_test(NAME unit_daemon_problems LABEL unit
  SOURCES monitor_test.cc outage_test.cc report_test.cc rules_test.cc state_scan_test.cc
  DEPS daemon_problems daemon_state)
