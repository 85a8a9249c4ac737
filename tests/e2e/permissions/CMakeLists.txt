# What root, applications and users without a token can do on an agent of the guide's cluster.
conclave_process_test(NAME permissions_own_host SCRIPT own_host_test.py OWN_NETWORK)
conclave_process_test(NAME permissions_tokens SCRIPT tokens_test.py OWN_NETWORK)
