conclave_library(
  DEPS base_core base_run base_net api_model api_codec api_acl api_http api_rest api_rpc)
