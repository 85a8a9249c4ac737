conclave_test(NAME unit_api_xds LABEL unit SOURCES assignment_test.cc stream_test.cc DEPS api_xds)
