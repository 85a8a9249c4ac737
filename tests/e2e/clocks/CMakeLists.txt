# Wrong clocks on the guide's cluster.
conclave_process_test(NAME clocks_steps SCRIPT steps_test.py TIMEOUT 900 OWN_NETWORK)
