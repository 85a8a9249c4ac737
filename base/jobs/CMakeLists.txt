conclave_library(DEPS base_core base_run)
