# Servers on small file systems of their own.
conclave_process_test(NAME full_disk SCRIPT full_disk_test.py OWN_NETWORK TIMEOUT 600
                      ARGS -k test_keys -k least_space -k small_state -k without_effect)
conclave_process_test(NAME full_disk_heavy SCRIPT full_disk_test.py OWN_NETWORK TIER 3 TIMEOUT 1800
                      ENVIRONMENT CONCLAVE_HEAVY_DISK=1)
