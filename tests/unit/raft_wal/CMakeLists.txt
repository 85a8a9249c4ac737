conclave_test(NAME unit_raft_wal LABEL unit
  SOURCES async_writes_test.cc damage_test.cc entry_reader_test.cc format_test.cc
          membership_scan_test.cc open_segment_test.cc reset_test.cc summary_test.cc wal_test.cc
  DEPS raft_wal)
