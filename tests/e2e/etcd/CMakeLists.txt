# The etcd API of real processes.
conclave_process_test(NAME etcd_recording SCRIPT recording/differential.py LABEL oracle TIMEOUT 600)
conclave_process_test(NAME etcd_history_leaders SCRIPT history_test.py
  ARGS -v -k leaders_fail -k random TIMEOUT 600)
conclave_process_test(NAME etcd_history_snapshot SCRIPT history_test.py ARGS -v -k installs
  TIMEOUT 600)
conclave_process_test(NAME etcd_history_restore SCRIPT history_test.py ARGS -v -k backups
  TIMEOUT 600)
conclave_process_test(NAME etcd_security SCRIPT security_test.py TIMEOUT 600)
conclave_process_test(NAME etcd_stale_refusals SCRIPT stale_refusals_test.py TIMEOUT 600)
conclave_process_test(NAME etcd_space SCRIPT space_test.py TIMEOUT 600)
conclave_process_test(NAME etcd_import SCRIPT import_test.py TIMEOUT 600)
conclave_process_test(NAME etcd_moving SCRIPT moving_test.py TIMEOUT 600)
conclave_process_test(NAME etcd_gateway SCRIPT gateway_test.py TIMEOUT 600)
conclave_process_test(NAME etcd_lock_retry SCRIPT lock_retry_test.py TIMEOUT 600)
conclave_process_test(NAME etcd_large_requests SCRIPT large_requests_test.py TIMEOUT 600)
conclave_process_test(NAME etcd_port SCRIPT port_test.py TIMEOUT 600)
conclave_process_test(NAME etcd_port_threads SCRIPT port_test.py TIMEOUT 600
  ENVIRONMENT CONCLAVE_FRONT_THREADS=2)
conclave_process_test(NAME etcd_history_main_loop SCRIPT history_test.py ARGS -v -k leaders_fail
  TIMEOUT 600 ENVIRONMENT CONCLAVE_FRONT_THREADS=0)
set(untimed --only kv/* --only txn/* --only watch/events --only watch/past --only gateway/kv)
conclave_process_test(NAME etcd_recording_untimed SCRIPT recording/differential.py LABEL oracle
  TIER 1 ARGS ${untimed})
conclave_process_test(NAME etcd_recording_tiny_steps SCRIPT recording/differential.py
  LABEL oracle ARGS ${untimed} ENVIRONMENT ${tiny_steps})
