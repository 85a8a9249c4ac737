conclave_test(NAME unit_daemon_trends LABEL unit
  SOURCES samples_test.cc trends_test.cc
  DEPS daemon_trends daemon_server daemon_store)
