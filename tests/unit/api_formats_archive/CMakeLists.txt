conclave_test(NAME unit_api_formats_archive LABEL unit
  SOURCES archive_test.cc
  DEPS api_formats_archive)
