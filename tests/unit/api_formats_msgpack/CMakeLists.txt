conclave_test(NAME unit_api_formats_msgpack LABEL unit
  SOURCES fields_test.cc value_test.cc
  DEPS api_formats_msgpack)
