conclave_test(
  NAME unit_api_rpc
  LABEL unit
  REAL_TIME
  SOURCES bodies_test.cc body_test.cc call_test.cc known_bodies_test.cc rpc_test.cc
  DEPS api_rpc tests_support_tls_server)
