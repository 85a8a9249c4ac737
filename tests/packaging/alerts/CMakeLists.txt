# packaging/prometheus and packaging/grafana: alerts fire when they should, and only then.
conclave_process_test(NAME packaging_alerts SCRIPT alerts_test.py LABEL clients)
conclave_process_test(NAME packaging_alerts_faults SCRIPT faults_test.py LABEL clients)
conclave_process_test(NAME packaging_alerts_quiet_hour SCRIPT quiet_hour_test.py LABEL clients
  TIER 3)
