conclave_library(DEPS OpenSSL::Crypto base_core api_model api_codec api_formats_hcl fmt::fmt)
