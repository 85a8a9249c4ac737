# Every command that lists something, on the guide's cluster.
conclave_process_test(NAME lists SCRIPT lists_test.py OWN_NETWORK)
