# A dead host leaves traffic in seconds, and a live one never does.
conclave_process_test(NAME dead_hosts SCRIPT traffic_test.py ARGS -v OneServer OWN_NETWORK)
conclave_process_test(NAME dead_hosts_table SCRIPT traffic_test.py ARGS -v ThreeServers
  TIER 3 TIMEOUT 900 SLOTS 5 OWN_NETWORK)
