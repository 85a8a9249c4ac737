conclave_process_test(NAME docs_compatibility SCRIPT compatibility_test.py TIER 1)
