# The gRPC port of real processes.
conclave_process_test(NAME xds_agreement SCRIPT agreement_test.py)
conclave_process_test(NAME xds_streams SCRIPT streams_test.py)
conclave_process_test(NAME xds_port SCRIPT port_test.py)
