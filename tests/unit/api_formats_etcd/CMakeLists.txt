conclave_test(NAME unit_api_formats_etcd LABEL unit
  SOURCES snapshot_test.cc
  DEPS api_formats_etcd)
