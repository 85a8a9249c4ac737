if(NOT TARGET conclave)
  return()
endif()
# The web interface in a real browser, on three servers. 77: there is no browser, or no interface.
add_test(NAME web_interface
         COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/web_test.py" -v)
set_tests_properties(web_interface PROPERTIES LABELS web TIMEOUT 600 SKIP_RETURN_CODE 77 COST 100)
set_property(TEST web_interface PROPERTY ENVIRONMENT
  "CONCLAVE_BINARY=$<TARGET_FILE:conclave>" "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support")
