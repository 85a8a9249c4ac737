conclave_test(
  NAME unit_cli_agent_config
  LABEL unit
  SOURCES acl_config_test.cc address_templates_test.cc agent_config_test.cc audit_config_test.cc
          dns_config_test.cc hcl_config_test.cc keys_test.cc ordinary_files_test.cc
          quota_config_test.cc reference.cc reference_test.cc request_limits_config_test.cc
          response_headers_test.cc rows_test.cc secured_test.cc tls_config_test.cc
          watches_test.cc
  DEPS cli_agent_config)
# The documentation is compared with the tables.
target_compile_definitions(unit_cli_agent_config PRIVATE CONCLAVE_SOURCE_ROOT="${CMAKE_SOURCE_DIR}")
