# Clients that others wrote, unmodified, against a real server. Each program skips itself with a
# reason (exit 77) where its client cannot be had (no npm, no network on the first run).
function(conclave_client_test name script)
  add_test(NAME ${name} COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/${script}" -v)
  set_tests_properties(${name} PROPERTIES LABELS clients TIMEOUT 300 SKIP_RETURN_CODE 77)
  set_property(TEST ${name} PROPERTY ENVIRONMENT
    "CONCLAVE_BINARY=$<TARGET_FILE:conclave>"
    "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support"
    "CONCLAVE_CLIENT_DIR=${CMAKE_BINARY_DIR}/clients")
endfunction()

conclave_client_test(clients_python_consul python/python_consul_test.py)
conclave_client_test(clients_node_consul node/node_consul_test.py)
conclave_client_test(clients_go_service go/go_service_test.py)
conclave_client_test(clients_go_vault go/vault_test.py)
conclave_client_test(clients_haproxy haproxy_test.py)
conclave_client_test(clients_patroni patroni_test.py)
conclave_client_test(clients_postgres_guard postgres_guard_test.py)
conclave_client_test(clients_prometheus prometheus_test.py)
conclave_client_test(clients_dashboards dashboard_test.py)
# The first run compiles what it needs of Prometheus.
set_tests_properties(clients_prometheus PROPERTIES TIMEOUT 1200 COST 100)
# The run itself is scripts/test-go-client.
conclave_client_test(clients_official_suite_rules go/official_suite_test.py)
# Starts lock_contender.py as its contenders.
conclave_client_test(clients_lock_fight lock_fight_test.py)
