if(NOT TARGET conclave)
  return()
endif()
# Built only for warnings and lint. The clock fault compiles its own copy, without sanitizers.
add_library(shifted_clock OBJECT shifted_clock.cc)
target_compile_options(shifted_clock PRIVATE ${CONCLAVE_WARNINGS})

# Needs Go for the checker and network namespaces; skips itself with a reason (exit 77) without.
add_test(NAME faults_short
         COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/short_test.py" -v)
set_tests_properties(faults_short PROPERTIES LABELS cluster TIMEOUT 600 SKIP_RETURN_CODE 77)
set_property(TEST faults_short PROPERTY ENVIRONMENT
  "CONCLAVE_BINARY=$<TARGET_FILE:conclave>"
  "CONCLAVE_FAULTS_DIR=${CMAKE_BINARY_DIR}/faults"
  "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support")
