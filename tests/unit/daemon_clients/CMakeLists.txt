conclave_test(NAME unit_daemon_clients LABEL unit
  SOURCES clients_test.cc
  DEPS daemon_clients)
