# What the shells offer, against what the program has.
conclave_process_test(NAME completions SCRIPT completions_test.py LABEL clients)
