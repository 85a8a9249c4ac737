if(NOT TARGET conclave)
  return()
endif()
# The etcd API of real processes on loopback. What follows the script is its arguments.
function(conclave_etcd_test name script)
  add_test(NAME ${name} COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/${script}" ${ARGN})
  math(EXPR timeout "900 * ${CONCLAVE_TIMEOUT_FACTOR}")
  set_tests_properties(${name} PROPERTIES LABELS cluster TIMEOUT ${timeout} ENVIRONMENT
    "CONCLAVE_BINARY=$<TARGET_FILE:conclave>;PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support")
endfunction()

conclave_etcd_test(etcd_recording recording/differential.py)
conclave_etcd_test(etcd_history_leaders history_test.py -v -k leaders_fail -k random)
conclave_etcd_test(etcd_history_snapshot history_test.py -v -k installs)
conclave_etcd_test(etcd_history_restore history_test.py -v -k backups)
conclave_etcd_test(etcd_security security_test.py -v)
conclave_etcd_test(etcd_stale_refusals stale_refusals_test.py -v)
conclave_etcd_test(etcd_space space_test.py -v)
conclave_etcd_test(etcd_import import_test.py -v)
conclave_etcd_test(etcd_port port_test.py -v)
conclave_etcd_test(etcd_port_threads port_test.py -v)
conclave_etcd_test(etcd_history_threads history_test.py -v -k leaders_fail)
set_property(TEST etcd_port_threads etcd_history_threads
             APPEND PROPERTY ENVIRONMENT CONCLAVE_FRONT_THREADS=2)
set_tests_properties(etcd_recording etcd_history_snapshot etcd_history_restore
                     PROPERTIES COST 100)
set_tests_properties(etcd_recording PROPERTIES LABELS oracle)
