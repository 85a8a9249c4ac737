conclave_test(
  NAME unit_base_core
  LABEL unit
  SOURCES
    backoff_test.cc boxed_test.cc bytes_test.cc crc32c_test.cc duration_test.cc hash_test.cc
    result_test.cc rng_test.cc spelling_test.cc text_test.cc thresholds_test.cc units_test.cc
    utc_test.cc uuid_test.cc
  DEPS base_core)
