conclave_test(
  NAME unit_api_audit
  LABEL unit
  SOURCES audit_log_test.cc entry_test.cc sink_test.cc
  DEPS api_audit api_rest)
