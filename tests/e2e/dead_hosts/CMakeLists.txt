# A dead host leaves traffic in seconds, and a live one never does.
conclave_process_test(NAME dead_hosts SCRIPT traffic_test.py ARGS -v -k a_live_host OWN_NETWORK)
conclave_process_test(NAME dead_hosts_table SCRIPT traffic_test.py
  ARGS -v -k faults_of -k dead_hosts_leave TIER 3 TIMEOUT 900 SLOTS 5 OWN_NETWORK)
