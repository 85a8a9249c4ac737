conclave_library(COLD
  DEPS base_core base_run base_net api_codec api_http api_cloud_aws fmt::fmt PkgConfig::YAML resolv)
