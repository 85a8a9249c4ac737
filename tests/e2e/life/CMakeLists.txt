# What happens to a host of the guide's cluster over time.
conclave_process_test(NAME life_voters SCRIPT voters_test.py TIMEOUT 900 OWN_NETWORK)
conclave_process_test(NAME life_table SCRIPT table_test.py TIMEOUT 900 OWN_NETWORK)
conclave_process_test(NAME life_hosts SCRIPT hosts_test.py TIMEOUT 900 OWN_NETWORK)
