conclave_test(
  NAME unit_api_formats_hcl
  LABEL unit
  SOURCES document_test.cc number_test.cc parser_test.cc shape_test.cc
  DEPS api_formats_hcl)
