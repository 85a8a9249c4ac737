if(NOT TARGET conclave)
  return()
endif()
# What surrounds an agent: clouds, DNS, syslog, statsd, a container. The tests replace files such as
# /etc/resolv.conf in a mount namespace, and can reach nothing but loopback.
foreach(script archive_test.py cloud_join_test.py container_test.py outputs_test.py)
  string(REPLACE _test.py "" name ${script})
  add_test(NAME platform_${name}
           COMMAND "${CMAKE_SOURCE_DIR}/tests/support/loopback_only" unshare --mount
                   /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/${script}" -v)
  math(EXPR timeout "300 * ${CONCLAVE_TIMEOUT_FACTOR}")
  set_tests_properties(platform_${name} PROPERTIES LABELS cluster TIMEOUT ${timeout}
    SKIP_RETURN_CODE 77 ENVIRONMENT
    "CONCLAVE_BINARY=$<TARGET_FILE:conclave>;PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support")
endforeach()
