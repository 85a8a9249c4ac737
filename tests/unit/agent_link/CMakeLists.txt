conclave_test(
  NAME unit_agent_link
  LABEL unit
  SOURCES link_test.cc query_loop_test.cc server_list_test.cc
  DEPS agent_link)
