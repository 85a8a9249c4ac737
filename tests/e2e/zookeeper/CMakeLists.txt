if(NOT TARGET conclave)
  return()
endif()
# The ZooKeeper port of real processes. What follows the script is its arguments.
function(conclave_zookeeper_test name script)
  add_test(NAME ${name} COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/${script}" ${ARGN})
  math(EXPR timeout "900 * ${CONCLAVE_TIMEOUT_FACTOR}")
  set_tests_properties(${name} PROPERTIES LABELS cluster TIMEOUT ${timeout} SKIP_RETURN_CODE 77
    ENVIRONMENT
    "CONCLAVE_BINARY=$<TARGET_FILE:conclave>;PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support")
endfunction()

conclave_zookeeper_test(zookeeper_recording recording/differential.py)
conclave_zookeeper_test(zookeeper_history history_test.py -v)
conclave_zookeeper_test(zookeeper_port port_test.py -v)
conclave_zookeeper_test(zookeeper_security security_test.py -v)
conclave_zookeeper_test(zookeeper_import import_test.py -v)
set_tests_properties(zookeeper_recording zookeeper_history PROPERTIES COST 100)
set_tests_properties(zookeeper_recording PROPERTIES LABELS oracle)
