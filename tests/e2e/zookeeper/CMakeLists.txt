# The ZooKeeper port of real processes.
# The recorded sessions last 4 s, so a server that gets no CPU for a third of that closes them.
conclave_process_test(NAME zookeeper_recording SCRIPT recording/differential.py LABEL oracle
  TIER 3 TIMEOUT 600 SLOTS 20)
conclave_process_test(NAME zookeeper_history SCRIPT history_test.py OWN_NETWORK TIMEOUT 600)
conclave_process_test(NAME zookeeper_port SCRIPT port_test.py TIMEOUT 600)
conclave_process_test(NAME zookeeper_security SCRIPT security_test.py TIMEOUT 600)
conclave_process_test(NAME zookeeper_operator SCRIPT operator_test.py TIMEOUT 600)
conclave_process_test(NAME zookeeper_kerberos SCRIPT kerberos_test.py TIMEOUT 600)
conclave_process_test(NAME zookeeper_import SCRIPT import_test.py TIMEOUT 600)
conclave_process_test(NAME zookeeper_move SCRIPT move_test.py TIMEOUT 600)
conclave_process_test(NAME zookeeper_all_imports SCRIPT all_imports_test.py TIMEOUT 600)
set(untimed --only node-* --only path-* --only multi-* --only acl-lists --only acl-permissions
            --only watch-exists --only watch-data --only watch-children)
conclave_process_test(NAME zookeeper_recording_untimed SCRIPT recording/differential.py LABEL oracle
  TIER 1 ARGS ${untimed})
conclave_process_test(NAME zookeeper_recording_tiny_steps SCRIPT recording/differential.py
  LABEL oracle ARGS ${untimed} ENVIRONMENT ${tiny_steps})
