conclave_test(
  NAME unit_daemon_stream
  LABEL unit
  SOURCES reading_test.cc selection_test.cc
  DEPS daemon_http daemon_stream daemon_state daemon_store)
