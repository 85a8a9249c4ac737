conclave_test(
  NAME unit_api_rest
  LABEL unit
  SOURCES audited_test.cc limits_test.cc proxy_prefix_test.cc rest_test.cc routes_test.cc
  DEPS api_audit api_rest)
