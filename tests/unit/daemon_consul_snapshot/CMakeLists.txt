conclave_test(NAME unit_daemon_consul_snapshot LABEL unit SOURCES consul_test.cc DEPS
  daemon_consul_snapshot)
