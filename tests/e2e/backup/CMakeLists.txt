if(NOT TARGET conclave)
  return()
endif()
# Scheduled backups of real processes. Secured nodes listen on the fixed HTTPS port and one test
# mounts a small disk, so each script gets its own network and mount namespaces.
function(conclave_backup_test name script)
  add_test(NAME ${name}
           COMMAND "${CMAKE_SOURCE_DIR}/tests/support/loopback_only" unshare --mount
                   /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/${script}" -v)
  math(EXPR timeout "900 * ${CONCLAVE_TIMEOUT_FACTOR}")
  set_tests_properties(${name} PROPERTIES LABELS cluster TIMEOUT ${timeout} SKIP_RETURN_CODE 77
    COST 100 ENVIRONMENT "CONCLAVE_BINARY=$<TARGET_FILE:conclave>;\
PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support:${CMAKE_SOURCE_DIR}/tests/e2e/verification")
endfunction()

conclave_backup_test(backup_drill drill_test.py)
conclave_backup_test(backup_own_disk own_disk_test.py)
conclave_backup_test(backup_restore restore_test.py)
conclave_backup_test(backup_settings settings_test.py)
conclave_backup_test(backup_storage_faults storage_faults_test.py)
