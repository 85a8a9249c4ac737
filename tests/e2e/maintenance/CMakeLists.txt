# Maintenance from any host of the guide's cluster: each kind of instance meets each event.
conclave_process_test(NAME maintenance_anywhere SCRIPT anywhere_test.py OWN_NETWORK)
