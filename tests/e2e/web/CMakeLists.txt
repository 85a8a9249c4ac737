# Tests the web UI in a real browser against three servers.
conclave_process_test(NAME web_interface SCRIPT web_test.py LABEL web TIMEOUT 600 COST 100)
