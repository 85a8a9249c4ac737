if(NOT TARGET conclave)
  return()
endif()
add_test(NAME docs_metrics
  COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/metrics_test.py" -v)
set_tests_properties(docs_metrics PROPERTIES LABELS cluster TIMEOUT 180)
set_property(TEST docs_metrics PROPERTY ENVIRONMENT
  "CONCLAVE_BINARY=$<TARGET_FILE:conclave>" "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support")
