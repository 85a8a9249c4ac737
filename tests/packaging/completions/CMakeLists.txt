# What the shells offer, against what the program has.
conclave_process_test(NAME completions SCRIPT completions_test.py LABEL clients)
conclave_process_test(NAME completions_names SCRIPT names_test.py OWN_NETWORK)
