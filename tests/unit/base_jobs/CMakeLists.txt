conclave_test(NAME unit_base_jobs LABEL unit SOURCES runner_test.cc sequences_test.cc
  DEPS base_jobs)
