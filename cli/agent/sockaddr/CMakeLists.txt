conclave_library(DEPS base_core api_query fmt::fmt PkgConfig::RE2)
