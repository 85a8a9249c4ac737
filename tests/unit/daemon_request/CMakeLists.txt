conclave_test(
  NAME unit_daemon_request
  LABEL unit
  SOURCES grants_test.cc hub_test.cc response_cache_test.cc key_quotas_test.cc
          fairness_test.cc large_read_test.cc spool_test.cc stream_test.cc change_relay_test.cc
  DEPS daemon_request daemon_state daemon_store)
