if(NOT TARGET conclave)
  return()
endif()
conclave_program(NAME openapi_schemas SOURCES schemas.cc
  DEPS api_codec api_etcd api_model api_zookeeper)
add_test(NAME docs_openapi
  COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/openapi_test.py" -v)
set_tests_properties(docs_openapi PROPERTIES LABELS cluster TIMEOUT 180)
set_property(TEST docs_openapi PROPERTY ENVIRONMENT
  "CONCLAVE_BINARY=$<TARGET_FILE:conclave>" "OPENAPI_SCHEMAS=$<TARGET_FILE:openapi_schemas>"
  "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support")
