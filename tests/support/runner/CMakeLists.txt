conclave_process_test(NAME test_runner SCRIPT runner_test.py)
conclave_process_test(NAME test_node_exits SCRIPT node_exits_test.py)
conclave_process_test(NAME test_tiers SCRIPT tiers_test.py
  NEEDS crash_explorer sim unit_agent_checks unit_agent_local unit_api_http unit_api_rpc)
