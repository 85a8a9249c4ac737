conclave_process_test(NAME verification SCRIPT verification_test.py TIMEOUT 600)
conclave_process_test(NAME verification_salvage SCRIPT salvage_test.py)
