conclave_library(COLD DEPS base_core api_model api_codec api_query fmt::fmt)
