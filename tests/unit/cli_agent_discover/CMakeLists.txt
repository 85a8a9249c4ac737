conclave_test(
  NAME unit_cli_agent_discover
  LABEL unit
  SOURCES signature_test.cc source_test.cc
  DEPS api_cloud_aws cli_agent_discover)
