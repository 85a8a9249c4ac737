conclave_test(
  NAME unit_agent_dns
  LABEL unit
  SOURCES answer_test.cc choice_test.cc link_directory_test.cc message_test.cc name_test.cc
          part_test.cc question_test.cc resolver_test.cc response_rates_test.cc selection_test.cc
          trim_test.cc views_test.cc
  DEPS agent_dns PkgConfig::LDNS)
