conclave_process_test(NAME test_runner SCRIPT runner_test.py)
