conclave_process_test(NAME wrappers_reports SCRIPT reports_test.py OWN_NETWORK TIMEOUT 900)
conclave_process_test(NAME wrappers_daemons SCRIPT daemons_test.py OWN_NETWORK TIMEOUT 900)
conclave_process_test(NAME wrappers_journal SCRIPT journal_test.py)
conclave_process_test(NAME wrappers_host_only SCRIPT host_only_test.py OWN_NETWORK)
