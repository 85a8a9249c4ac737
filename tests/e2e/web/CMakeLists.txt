# Tests the web UI in a real browser against three servers.
conclave_process_test(NAME web_interface SCRIPT web_test.py LABEL web TIER 3 TIMEOUT 1800)
# Tests daily work in that browser, on the guide's secured cluster.
conclave_process_test(NAME web_secured SCRIPT secured_test.py LABEL web TIER 3 TIMEOUT 1800
  OWN_NETWORK)
# Tests the route behind its search, without a browser.
conclave_process_test(NAME web_search SCRIPT search_test.py LABEL web)
