conclave_test(
  NAME unit_agent_checks
  LABEL unit
  REAL_TIME
  SOURCES check_runners_test.cc docker_test.cc http2_server.cc http2_test.cc os_service_test.cc
          probe_test.cc tls_probe_test.cc udp_test.cc
  DEPS agent_checks tests_support_tls_server PkgConfig::NGHTTP2)
# The addresses that checks may not reach are tried where they lead nowhere.
set_property(TEST unit_agent_checks PROPERTY ENVIRONMENT GTEST_FILTER=-Guards.*:*real_time*)
conclave_add_test(NAME unit_agent_checks_guards LABEL unit NAMESPACE required SANITIZED
  NEEDS unit_agent_checks COMMAND $<TARGET_FILE:unit_agent_checks> --gtest_filter=Guards.*)
