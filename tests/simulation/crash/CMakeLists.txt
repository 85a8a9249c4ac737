# The program defines pwrite, fdatasync and their like itself (recorder.cc), for LMDB too.
conclave_test(NAME crash_explorer LABEL crash TIMEOUT 1200
  SOURCES disk_model.cc explorer.cc explorer_test.cc machine.cc recorder.cc
  DEPS raft_wal daemon_store daemon_snapshot PkgConfig::LMDB)
# Half of its time are the seeds that once found something.
set_property(TEST crash_explorer PROPERTY ENVIRONMENT GTEST_FILTER=-*stay_good*)
add_test(NAME crash_seeds COMMAND crash_explorer)
set_tests_properties(
  crash_seeds PROPERTIES LABELS crash TIMEOUT 1200 ENVIRONMENT GTEST_FILTER=*stay_good*)
set_tests_properties(crash_explorer crash_seeds PROPERTIES COST 100)
