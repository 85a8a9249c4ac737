# The program defines pwrite, fdatasync and their like itself (recorder.cc), for LMDB too.
conclave_test(NAME crash_explorer LABEL crash TIMEOUT 600
  SOURCES disk_model.cc explorer.cc explorer_test.cc machine.cc recorder.cc
  DEPS raft_wal daemon_store daemon_snapshot PkgConfig::LMDB)
# Half of its time are the seeds that once found something.
set_property(TEST crash_explorer PROPERTY ENVIRONMENT GTEST_FILTER=-*stay_good*)
set_tests_properties(crash_explorer PROPERTIES COST 100 PROCESSORS 2)
conclave_add_test(NAME crash_seeds LABEL crash TIMEOUT 600 COST 100 PROCESSORS 2
  NEEDS crash_explorer COMMAND $<TARGET_FILE:crash_explorer> --gtest_filter=*stay_good*)
conclave_add_test(NAME crash_commit_seed LABEL crash NEEDS crash_explorer
  COMMAND $<TARGET_FILE:crash_explorer> --gtest_filter=*power_cut_anywhere
  ENVIRONMENT CONCLAVE_CRASH_SEED=${CONCLAVE_COMMIT_SEED} CONCLAVE_CRASH_IMAGES=200)
