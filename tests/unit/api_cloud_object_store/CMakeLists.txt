conclave_test(
  NAME unit_api_cloud_object_store
  LABEL unit
  SOURCES destination_test.cc directory_store_test.cc envelope_test.cc real_service_test.cc
          profile_test.cc s3_store_test.cc signature_test.cc
  DEPS api_cloud_object_store)
