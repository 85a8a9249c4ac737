# Runs the examples in docs/api verbatim, and checks its routes, parameters and headers.
add_test(NAME docs_manual
         COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/manual_test.py" -v)
set_tests_properties(docs_manual PROPERTIES LABELS cluster TIMEOUT 900 COST 100)
set_property(TEST docs_manual PROPERTY ENVIRONMENT "CONCLAVE_BINARY=$<TARGET_FILE:conclave>")
