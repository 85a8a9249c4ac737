conclave_test(
  NAME unit_cli_agent_sockaddr
  LABEL unit
  SOURCES ip_address_test.cc template_test.cc
  DEPS cli_agent_sockaddr)
