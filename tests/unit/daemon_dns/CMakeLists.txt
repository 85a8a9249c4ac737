conclave_test(
  NAME unit_daemon_dns
  LABEL unit
  SOURCES dns_routes_test.cc look_test.cc ../daemon_http/server_fixture.cc
  DEPS daemon_dns daemon_http daemon_server daemon_state daemon_store)
