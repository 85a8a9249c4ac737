conclave_test(NAME unit_cli_wrapper LABEL unit
  SOURCES ownership_test.cc wrapper_options_test.cc
  DEPS cli_wrapper)
