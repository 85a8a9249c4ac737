# The rules of the tree, and the proof that each of them can fail. Debian's Python, no packages.
function(conclave_tidy_test name script)
  add_test(NAME ${name} COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/${script}")
  set_tests_properties(${name} PROPERTIES LABELS tidy TIMEOUT 300)
endfunction()

conclave_tidy_test(tidy_rules rules_test.py)
conclave_tidy_test(tidy_repository repository_test.py)

# Begins first, because it takes long.
add_test(NAME lint COMMAND "${CMAKE_SOURCE_DIR}/scripts/lint" HEAD~40 --newest 40 --jobs 1)
set_tests_properties(lint PROPERTIES LABELS tidy TIMEOUT 1800 COST 10000)
