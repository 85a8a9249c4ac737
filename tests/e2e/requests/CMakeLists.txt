# The rules that all protocols share, on their real ports.
conclave_process_test(NAME request_path SCRIPT request_path_test.py OWN_NETWORK TIMEOUT 600)
