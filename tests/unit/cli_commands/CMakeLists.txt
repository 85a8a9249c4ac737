conclave_test(NAME unit_cli_commands LABEL unit
  SOURCES acl_commands_test.cc agent_commands_test.cc cluster_commands_test.cc commands_test.cc
          doctor_test.cc etcd_checks_test.cc flags_test.cc import_keys_test.cc kv_copies_test.cc
          lock_semaphore_test.cc lock_watch_test.cc operator_test.cc ordinary_words_test.cc
          polling_test.cc progress_test.cc response_errors_test.cc top_test.cc
          lists_test.cc why_test.cc
          admin_access_test.cc
  DEPS cli_commands)
