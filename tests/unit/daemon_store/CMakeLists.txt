conclave_test(NAME unit_daemon_store LABEL unit
  SOURCES cursor_test.cc damage_test.cc generation_test.cc memtable_test.cc overlay_test.cc
          online_copy_test.cc store_test.cc surroundings_test.cc flush_test.cc
          write_out_test.cc model_test.cc large_rows_test.cc
  DEPS daemon_store base_run PkgConfig::LMDB)
