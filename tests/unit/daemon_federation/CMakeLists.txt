conclave_test(NAME unit_daemon_federation LABEL unit
  SOURCES acl_copy_test.cc directory_test.cc mirror_test.cc
  DEPS daemon_federation)
