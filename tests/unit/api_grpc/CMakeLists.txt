conclave_test(NAME unit_api_grpc LABEL unit
  SOURCES call_test.cc codec_test.cc http2_server_test.cc
  DEPS api_etcd api_grpc)
