conclave_test(NAME unit_daemon_znodes LABEL unit SOURCES connection_test.cc tree_test.cc
  DEPS daemon_znodes)
