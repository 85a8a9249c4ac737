# Scheduled backups of real processes. Secured nodes listen on the fixed HTTPS port, and one test
# mounts a small disk.
set(path "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support:${CMAKE_SOURCE_DIR}/tests/e2e/verification")
conclave_process_test(NAME backup_drill SCRIPT drill_test.py ISOLATED TIMEOUT 600
  ENVIRONMENT "${path}")
conclave_process_test(NAME backup_own_disk SCRIPT own_disk_test.py ISOLATED TIMEOUT 600
  ENVIRONMENT "${path}")
conclave_process_test(NAME backup_restore SCRIPT restore_test.py ISOLATED TIMEOUT 600
  ENVIRONMENT "${path}")
conclave_process_test(NAME backup_settings SCRIPT settings_test.py ISOLATED TIMEOUT 600
  ENVIRONMENT "${path}")
conclave_process_test(NAME backup_storage_faults SCRIPT storage_faults_test.py ISOLATED TIMEOUT 600
  ENVIRONMENT "${path}")
conclave_process_test(NAME backup_harm SCRIPT harm_test.py ISOLATED TIMEOUT 600
  ENVIRONMENT "${path}")
conclave_process_test(NAME backup_part SCRIPT part_test.py ISOLATED TIMEOUT 600
  ENVIRONMENT "${path}")
conclave_process_test(NAME backup_rules SCRIPT rules_test.py ISOLATED TIMEOUT 600
  ENVIRONMENT "${path}")
conclave_process_test(NAME backup_proof SCRIPT proof_test.py ISOLATED TIMEOUT 600
  ENVIRONMENT "${path}")
conclave_process_test(NAME backup_successor SCRIPT successor_test.py ISOLATED TIMEOUT 600
  ENVIRONMENT "${path}")
conclave_process_test(NAME backup_clock SCRIPT clock_test.py TIMEOUT 600)
conclave_process_test(NAME backup_default_directory SCRIPT default_directory_test.py TIMEOUT 900
  OWN_NETWORK)
