conclave_test(
  NAME unit_agent_local
  LABEL unit
  REAL_TIME
  SOURCES growth_test.cc load_test.cc local_state_test.cc
  DEPS agent_local)
