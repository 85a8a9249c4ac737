conclave_library(
  DEPS base_core base_run base_net api_model api_codec api_query api_http api_http2 api_grpc
       api_rest api_xds agent_link agent_dns fmt::fmt)
