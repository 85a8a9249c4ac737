conclave_library(COLD DEPS base_core api_codec fmt::fmt)
