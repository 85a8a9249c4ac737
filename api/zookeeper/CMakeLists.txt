conclave_library(HOT DEPS base_core api_model fmt::fmt OpenSSL::Crypto)
