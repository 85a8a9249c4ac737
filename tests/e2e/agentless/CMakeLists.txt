# Services without an agent, and the checks of external nodes, on real servers.
conclave_process_test(NAME agentless_services SCRIPT services_test.py)
conclave_process_test(NAME agentless_owners SCRIPT owners_test.py ISOLATED)
conclave_process_test(NAME agentless_outages SCRIPT outages_test.py ISOLATED)
