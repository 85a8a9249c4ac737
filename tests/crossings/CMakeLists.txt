if(NOT TARGET conclave)
  return()
endif()
# Secured nodes listen on the fixed HTTPS port, so the test needs its own network namespace.
add_test(NAME crossings
         COMMAND "${CMAKE_SOURCE_DIR}/tests/support/loopback_only" /usr/bin/python3
                 "${CMAKE_CURRENT_SOURCE_DIR}/crossings_test.py" -v)
set_tests_properties(crossings PROPERTIES LABELS cluster TIMEOUT 3600 SKIP_RETURN_CODE 77 COST 100)
set_property(TEST crossings PROPERTY ENVIRONMENT
  "CONCLAVE_BINARY=$<TARGET_FILE:conclave>"
  "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support:${CMAKE_SOURCE_DIR}/tests/manual")
