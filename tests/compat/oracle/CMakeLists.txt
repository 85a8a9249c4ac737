# Compares Conclave's responses with recordings of a real Consul.
conclave_process_test(NAME oracle_consul SCRIPT differential.py ARGS --access-control off
  TIMEOUT 600 LABEL oracle)
conclave_process_test(NAME oracle_tls SCRIPT tls_test.py TIMEOUT 600 LABEL oracle)
conclave_process_test(NAME oracle_access_control SCRIPT differential.py ARGS --access-control on
  TIMEOUT 600 LABEL oracle)
conclave_process_test(NAME oracle_command_lines SCRIPT command_lines.py TIMEOUT 600 LABEL oracle)
