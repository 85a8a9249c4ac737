conclave_test(NAME protocol_seam LABEL unit
  SOURCES line_protocol_test.cc
  DEPS daemon_request daemon_stream daemon_state daemon_store)
