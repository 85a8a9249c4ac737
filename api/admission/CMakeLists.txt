conclave_library(
  DEPS base_core base_run api_audit fmt::fmt)
