conclave_library(DEPS base_core api_model api_query api_grpc fmt::fmt)
