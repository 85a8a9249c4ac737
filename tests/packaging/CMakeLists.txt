# What the packages hold, beside the program: units, configuration, man page, maintainer scripts.
# Installing them is scripts/test-package.
conclave_process_test(NAME packaging SCRIPT packaging_test.py LABEL clients)
