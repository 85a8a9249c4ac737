conclave_process_test(NAME docs_metrics SCRIPT metrics_test.py)
