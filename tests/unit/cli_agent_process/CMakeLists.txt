conclave_test(NAME unit_cli_agent_process LABEL unit
  SOURCES data_dir_test.cc endless_response_test.cc node_security_test.cc options_test.cc
          certificate_renewer_test.cc upstream_test.cc watchdog_test.cc ../api_http/test_server.cc
          rpc_rows_test.cc follow_address_test.cc
  DEPS cli_agent_process)
