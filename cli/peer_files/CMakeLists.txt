conclave_library(DEPS base_core api_codec fmt::fmt)
