conclave_test(NAME unit_daemon_etcd_service LABEL unit
  SOURCES delivery_test.cc history_test.cc import_test.cc indexes_test.cc logins_test.cc
          modelled.cc rules_test.cc
  DEPS daemon_etcd_service tests_simulation_sim_keyspace)
