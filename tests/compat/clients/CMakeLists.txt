# Clients that others wrote, unmodified, against a real server.
set(fetched FETCH ENVIRONMENT "CONCLAVE_CLIENT_DIR=${CMAKE_BINARY_DIR}/clients")
conclave_process_test(NAME clients_python_consul SCRIPT python/python_consul_test.py LABEL clients)
conclave_process_test(NAME clients_node_consul SCRIPT node/node_consul_test.py LABEL clients
  ${fetched})
conclave_process_test(NAME clients_go_service SCRIPT go/go_service_test.py LABEL clients ${fetched})
conclave_process_test(NAME clients_go_vault SCRIPT go/vault_test.py LABEL clients TIER 3
  ${fetched})
conclave_process_test(NAME clients_haproxy SCRIPT haproxy_test.py LABEL clients)
conclave_process_test(NAME clients_patroni SCRIPT patroni_test.py LABEL clients)
conclave_process_test(NAME clients_postgres_guard SCRIPT postgres_guard_test.py LABEL clients)
conclave_process_test(NAME clients_prometheus SCRIPT prometheus_test.py LABEL clients TIER 3
  ${fetched})
conclave_process_test(NAME clients_dashboards SCRIPT dashboard_test.py LABEL clients)
# The run itself is scripts/test-go-client.
conclave_process_test(NAME clients_official_suite_rules SCRIPT go/official_suite_test.py
  LABEL clients)
# Starts lock_contender.py as its contenders.
conclave_process_test(NAME clients_lock_fight SCRIPT lock_fight_test.py LABEL clients)
