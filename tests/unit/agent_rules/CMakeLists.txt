conclave_test(
  NAME unit_agent_rules
  LABEL unit
  SOURCES
    definitions_test.cc flapping_test.cc named_ports_test.cc status_test.cc sync_plan_test.cc
    validate_test.cc
  DEPS agent_rules)
