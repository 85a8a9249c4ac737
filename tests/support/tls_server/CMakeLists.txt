conclave_library(DEPS OpenSSL::SSL)
