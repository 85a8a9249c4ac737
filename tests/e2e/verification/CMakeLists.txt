if(NOT TARGET conclave)
  return()
endif()
add_test(NAME verification
         COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/verification_test.py" -v)
math(EXPR timeout "900 * ${CONCLAVE_TIMEOUT_FACTOR}")
set_tests_properties(verification PROPERTIES
  LABELS cluster TIMEOUT ${timeout} ENVIRONMENT
  "CONCLAVE_BINARY=$<TARGET_FILE:conclave>;PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support")
