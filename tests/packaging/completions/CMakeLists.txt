# What the shells offer, against what the program has.
add_test(NAME completions
         COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/completions_test.py" -v)
set_tests_properties(completions PROPERTIES LABELS clients TIMEOUT 300)
set_property(TEST completions PROPERTY ENVIRONMENT "CONCLAVE_BINARY=$<TARGET_FILE:conclave>")
