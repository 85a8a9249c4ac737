# Compares Conclave's responses with recordings of a real Consul.
function(conclave_oracle_test name script)
  add_test(NAME ${name} COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/${script}" ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS oracle TIMEOUT 900)
  set_property(TEST ${name} PROPERTY ENVIRONMENT "CONCLAVE_BINARY=$<TARGET_FILE:conclave>")
endfunction()

conclave_oracle_test(oracle_consul differential.py --access-control off)
conclave_oracle_test(oracle_tls tls_test.py)
conclave_oracle_test(oracle_access_control differential.py --access-control on)
conclave_oracle_test(oracle_command_lines command_lines.py)
