conclave_test(
  NAME unit_daemon_http
  LABEL unit
  SOURCES access_test.cc acl_test.cc catalog_test.cc coordinate_test.cc event_test.cc
          filter_test.cc health_test.cc history_test.cc interface_test.cc cached_responses_test.cc
          kv_test.cc
          large_list_test.cc lock_test.cc oidc_test.cc operator_test.cc parameters_test.cc
          pick_test.cc prepared_query_test.cc queue_test.cc read_budget_test.cc read_test.cc
          quota_charge_test.cc request_id_test.cc
          route_permissions_test.cc routes_test.cc server_fixture.cc session_test.cc status_test.cc
          stream_test.cc txn_test.cc
  DEPS daemon_http daemon_server daemon_state daemon_store ZLIB::ZLIB)
target_compile_definitions(unit_daemon_http PRIVATE CONCLAVE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
