conclave_library(COLD
  DEPS OpenSSL::Crypto base_core base_run base_net api_http api_cloud_aws fmt::fmt)
