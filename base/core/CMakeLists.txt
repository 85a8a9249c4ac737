conclave_library(ALONE crc32c.cc hash.cc
  DEPS OpenSSL::Crypto)
# These two read every stored byte, so every build optimises them.
set_source_files_properties(crc32c.cc hash.cc PROPERTIES
  COMPILE_OPTIONS -O2 SKIP_PRECOMPILE_HEADERS ON)
