if(NOT TARGET conclave)
  return()
endif()
# Several datacenters of real processes. Secured nodes and the recording use fixed ports, so each
# test has its own network namespace.
foreach(script faults_test.py link_test.py mirror_test.py recording_test.py replica_test.py)
  string(REPLACE "_test.py" "" name ${script})
  add_test(NAME datacenters_${name}
           COMMAND "${CMAKE_SOURCE_DIR}/tests/support/loopback_only" /usr/bin/python3
                   "${CMAKE_CURRENT_SOURCE_DIR}/${script}" -v)
  math(EXPR timeout "900 * ${CONCLAVE_TIMEOUT_FACTOR}")
  set_tests_properties(datacenters_${name} PROPERTIES
    LABELS cluster TIMEOUT ${timeout} SKIP_RETURN_CODE 77 ENVIRONMENT
    "CONCLAVE_BINARY=$<TARGET_FILE:conclave>;PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support")
endforeach()
