conclave_test(NAME unit_daemon_keyspace LABEL unit
  SOURCES delivery_test.cc history_test.cc import_test.cc modelled.cc rules_test.cc
  DEPS daemon_keyspace tests_simulation_sim_keyspace)
