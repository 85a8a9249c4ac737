# The examples of the guides, the help and the packaged configuration, on the guide's cluster.
conclave_process_test(NAME docs_examples_guides SCRIPT guides_test.py TIMEOUT 600 OWN_NETWORK)
conclave_process_test(NAME docs_examples_help SCRIPT help_test.py TIMEOUT 600 OWN_NETWORK)
