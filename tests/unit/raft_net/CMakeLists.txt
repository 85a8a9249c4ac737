conclave_test(
  NAME unit_raft_net
  LABEL unit
  SOURCES address_book_test.cc certified_server_test.cc links_test.cc
          message_codec_test.cc peer_hello_test.cc
  DEPS raft_net tests_support_tls_server)
