# Security regression tests. tests/README.md lists the other access control tests.
add_test(NAME security_named
         COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/named_test.py")
set_tests_properties(security_named PROPERTIES LABELS tidy TIMEOUT 60)

if(NOT TARGET conclave)
  return()
endif()
function(conclave_security_test name script timeout)
  add_test(NAME ${name} COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/${script}" -v)
  math(EXPR timeout "${timeout} * ${CONCLAVE_TIMEOUT_FACTOR}")
  set_tests_properties(${name} PROPERTIES LABELS cluster TIMEOUT ${timeout} ENVIRONMENT
    "CONCLAVE_BINARY=$<TARGET_FILE:conclave>;PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support")
endfunction()

conclave_security_test(security_certificates certificates_test.py 300)
conclave_security_test(security_permissions permissions_test.py 300)
conclave_security_test(security_vulnerabilities vulnerabilities_test.py 300)
