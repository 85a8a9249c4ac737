# Several datacenters of real processes. Secured nodes and the recording use fixed ports.
conclave_process_test(NAME datacenters_faults SCRIPT faults_test.py ISOLATED TIMEOUT 600)
conclave_process_test(NAME datacenters_link SCRIPT link_test.py ISOLATED TIMEOUT 600)
conclave_process_test(NAME datacenters_mirror SCRIPT mirror_test.py ISOLATED TIMEOUT 600)
conclave_process_test(NAME datacenters_recording SCRIPT recording_test.py ISOLATED TIMEOUT 600)
conclave_process_test(NAME datacenters_replica SCRIPT replica_test.py ISOLATED TIMEOUT 600)
