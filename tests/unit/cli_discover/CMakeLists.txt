conclave_test(
  NAME unit_cli_discover
  LABEL unit
  SOURCES signature_test.cc source_test.cc
  DEPS api_aws cli_discover)
