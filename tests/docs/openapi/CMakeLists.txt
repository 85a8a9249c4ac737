conclave_program(NAME openapi_schemas SOURCES schemas.cc
  DEPS api_codec api_etcd api_model api_zookeeper)
conclave_process_test(NAME docs_openapi SCRIPT openapi_test.py NEEDS openapi_schemas
  ENVIRONMENT OPENAPI_SCHEMAS=$<TARGET_FILE:openapi_schemas>)
