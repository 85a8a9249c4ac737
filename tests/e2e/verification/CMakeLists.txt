conclave_process_test(NAME verification SCRIPT verification_test.py TIMEOUT 600 COST 100)
