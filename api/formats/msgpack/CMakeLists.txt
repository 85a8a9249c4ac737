conclave_library(DEPS base_core api_model api_codec fmt::fmt)
