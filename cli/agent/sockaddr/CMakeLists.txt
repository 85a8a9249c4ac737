conclave_library(COLD DEPS base_core api_query fmt::fmt PkgConfig::RE2)
