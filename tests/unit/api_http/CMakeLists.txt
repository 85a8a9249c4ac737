conclave_test(
  NAME unit_api_http
  LABEL unit
  REAL_TIME
  SOURCES client_test.cc connections_test.cc https_test.cc memory_test.cc proxy_test.cc
          requests_test.cc target_test.cc test_server.cc
  DEPS api_http tests_support_tls_server OpenSSL::SSL)
