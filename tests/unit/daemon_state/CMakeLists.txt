conclave_test(NAME unit_daemon_state LABEL unit
  SOURCES acl_test.cc bucket_test.cc catalog_test.cc consistency.cc coordinate_test.cc job_test.cc
          kv_test.cc lock_test.cc catalog_history_test.cc prepared_query_test.cc queue_test.cc
          random_test.cc restore_test.cc session_test.cc retention_test.cc txn_test.cc
          upkeep_test.cc once_test.cc bounds_test.cc large_commands.cc large_state.cc
          steps_test.cc restore_rules_test.cc registry_test.cc
  DEPS daemon_state)
