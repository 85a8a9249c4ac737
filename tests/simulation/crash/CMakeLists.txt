# The program defines pwrite, fdatasync and their like itself (recorder.cc), for LMDB too.
conclave_test(NAME crash_explorer LABEL crash
  SOURCES disk_model.cc explorer.cc explorer_test.cc machine.cc recorder.cc
  DEPS raft_wal daemon_store daemon_snapshot PkgConfig::LMDB)
# The first tier cuts the power at fewer points than crash_images, and has no mutants.
set_property(TEST crash_explorer PROPERTY ENVIRONMENT GTEST_FILTER=-*stay_good*:*notices*
             CONCLAVE_CRASH_IMAGES=200)
conclave_add_test(NAME crash_images LABEL crash TIER 3 TIMEOUT 600
  NEEDS crash_explorer COMMAND $<TARGET_FILE:crash_explorer> --gtest_filter=-*stay_good*)
conclave_add_test(NAME crash_seeds LABEL crash TIER 3 TIMEOUT 600
  NEEDS crash_explorer COMMAND $<TARGET_FILE:crash_explorer> --gtest_filter=*stay_good*)
