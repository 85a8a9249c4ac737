# The gRPC port of real processes.
conclave_process_test(NAME xds_agreement SCRIPT agreement_test.py)
# An agent ends its streams if a starved server needs seconds for a burst of 3,000 queries.
conclave_process_test(NAME xds_streams SCRIPT streams_test.py SLOTS 15)
conclave_process_test(NAME xds_port SCRIPT port_test.py)
