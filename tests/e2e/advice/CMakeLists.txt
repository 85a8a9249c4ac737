# The advice of `conclave doctor`, followed on real processes.
conclave_program(NAME doctor_rules SOURCES list_rules.cc DEPS daemon_problems)
set(path "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support:${CMAKE_SOURCE_DIR}/tests/e2e/verification")
foreach(script backups_test.py datacenters_test.py nodes_test.py protocols_test.py security_test.py
               hosts_test.py servers_test.py workload_test.py)
  string(REPLACE _test.py "" subject ${script})
  conclave_process_test(NAME advice_${subject} SCRIPT ${script} TIMEOUT 900 ENVIRONMENT "${path}")
endforeach()
conclave_process_test(NAME advice_completeness SCRIPT completeness_test.py NEEDS doctor_rules
  ENVIRONMENT "${path}" DOCTOR_RULES=$<TARGET_FILE:doctor_rules>)
