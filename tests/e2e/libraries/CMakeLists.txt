# The lock libraries of api/clients. Holders must renew in time, so the scenario takes more slots.
conclave_process_test(NAME libraries_conformance SCRIPT conformance_test.py
  ARGS -v -k every_client_passes
  LABEL clients SLOTS 4 TIMEOUT 600)
conclave_process_test(NAME libraries_mutants SCRIPT conformance_test.py
  ARGS -v -k breaks_one_rule
  LABEL clients TIER 3 SLOTS 4 TIMEOUT 600)
conclave_process_test(NAME libraries_options SCRIPT options_test.py LABEL clients TIMEOUT 600)
conclave_process_test(NAME libraries_python SCRIPT python_library_test.py LABEL clients)
conclave_process_test(NAME libraries_guide SCRIPT library_guide_test.py OWN_NETWORK
  LABEL clients TIMEOUT 600)
conclave_process_test(NAME libraries_silent_host SCRIPT silent_host_test.py OWN_NETWORK
  LABEL clients TIMEOUT 600)
