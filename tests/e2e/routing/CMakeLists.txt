# Which instance, address and port a client is given.
conclave_process_test(NAME routing_named_ports SCRIPT named_ports_test.py)
conclave_process_test(NAME routing_zones SCRIPT zones_test.py)
