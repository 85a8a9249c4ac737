conclave_test(
  NAME unit_cli_convert
  LABEL unit
  SOURCES etcd_test.cc formats_test.cc tables_test.cc zookeeper_test.cc
  DEPS cli_convert)
# The documentation is compared with the tables.
target_compile_definitions(unit_cli_convert PRIVATE CONCLAVE_SOURCE_ROOT="${CMAKE_SOURCE_DIR}")
