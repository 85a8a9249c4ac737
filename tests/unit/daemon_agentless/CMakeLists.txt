conclave_test(NAME unit_daemon_agentless LABEL unit
  SOURCES commands_test.cc definitions_test.cc ledger_test.cc
  DEPS daemon_agentless)
