conclave_library(COLD DEPS base_core api_model api_etcd api_grpc fmt::fmt)
