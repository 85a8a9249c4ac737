# Tests the web UI in a real browser against three servers.
conclave_process_test(NAME web_interface SCRIPT web_test.py LABEL web TIER 3 TIMEOUT 1800)
# Tests the route behind its search, without a browser.
conclave_process_test(NAME web_search SCRIPT search_test.py LABEL web)
