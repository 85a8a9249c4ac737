if(NOT TARGET conclave)
  return()
endif()
# Tests the web UI in a real browser against three servers. Exit code 77 skips the test if there is
# no browser or the UI was not built.
add_test(NAME web_interface
         COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/web_test.py" -v)
set_tests_properties(web_interface PROPERTIES LABELS web TIMEOUT 600 SKIP_RETURN_CODE 77 COST 100)
set_property(TEST web_interface PROPERTY ENVIRONMENT
  "CONCLAVE_BINARY=$<TARGET_FILE:conclave>" "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support")
