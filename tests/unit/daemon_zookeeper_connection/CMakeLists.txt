conclave_test(NAME unit_daemon_zookeeper_connection LABEL unit SOURCES connection_test.cc
  cost_test.cc logins_test.cc sharing_test.cc states_test.cc tree_test.cc
  DEPS daemon_zookeeper_connection)
