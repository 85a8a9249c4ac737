conclave_test(
  NAME scenario
  LABEL scenario
  SOURCES scenario_test.cc
  DEPS raft_core tests_simulation_raft_cluster fmt::fmt)
target_compile_definitions(scenario PRIVATE SCENARIO_DIRECTORY="${CMAKE_CURRENT_SOURCE_DIR}")
