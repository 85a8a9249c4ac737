conclave_test(
  NAME unit_daemon_access
  LABEL unit
  SOURCES grants_test.cc hub_test.cc response_cache_test.cc key_quotas_test.cc
          large_read_test.cc stream_test.cc
  DEPS daemon_access daemon_state daemon_store)
