# Runs the examples in docs/api verbatim, and checks its routes, parameters and headers.
conclave_process_test(NAME docs_manual SCRIPT manual_test.py TIMEOUT 600)
