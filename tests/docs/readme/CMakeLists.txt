# Runs the commands of the tour in docs/getting-started.md verbatim.
add_test(NAME readme_tour
         COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/readme_tour_test.py" -v)
set_tests_properties(readme_tour PROPERTIES LABELS cluster TIMEOUT 180)
set_property(TEST readme_tour PROPERTY ENVIRONMENT
  "CONCLAVE_BINARY=$<TARGET_FILE:conclave>" "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support")

# Runs the README's first command, scripts/run.
add_test(NAME readme_first_start
         COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/first_start_test.py" -v)
set_tests_properties(readme_first_start PROPERTIES LABELS cluster TIMEOUT 300)
set_property(TEST readme_first_start PROPERTY ENVIRONMENT
  "CONCLAVE_BINARY=$<TARGET_FILE:conclave>" "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support")
