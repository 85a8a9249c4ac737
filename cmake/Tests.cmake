# Registers tests with ctest. Each one runs under tests/support/runner/run_test.py.
#
# conclave_process_test(NAME name SCRIPT a_test.py [ARGS ...] [OWN_NETWORK | ISOLATED] ...)
#   A Python script that runs the program, in a network namespace that has only loopback. The label
#   defaults to "cluster", and the arguments of a *_test.py default to -v.
#     ISOLATED     The script uses fixed ports, mounts or foreign addresses. It runs as root of a
#                  user namespace, and is skipped on a machine without namespaces. Other scripts
#                  share the network of such a machine.
#     OWN_NETWORK  The script creates its own namespaces, so it gets none.
#
# conclave_add_test(NAME name LABEL label COMMAND program ... [NAMESPACE required] ...)
#   Any other command.
#
# Both functions take these options:
#     TIMEOUT s            The test counts as hung after this time. The default is 300.
#     COST n               Tests with a higher cost start earlier.
#     PROCESSORS n         The test takes this many of ctest's slots. Two slots are about one core.
#     ENVIRONMENT A=b ...  The test gets these variables.
#     NEEDS target ...     scripts/test builds these targets before it runs the test.
#     FETCH                The command first runs with --fetch on the machine's network, to download
#                          and build what it needs.

# scripts/test builds the first target, and then the second one while the process tests run.
add_custom_target(process_test_programs)
add_custom_target(other_test_programs)
configure_file("${CMAKE_CURRENT_LIST_DIR}/BuildDuringTests.cmake" BuildDuringTests.cmake @ONLY)
set_property(DIRECTORY PROPERTY TEST_INCLUDE_FILES "${CMAKE_BINARY_DIR}/BuildDuringTests.cmake")

# Each commit tries a few seeds of its own, and every run of that commit tries the same ones.
execute_process(COMMAND git rev-parse HEAD WORKING_DIRECTORY "${CMAKE_SOURCE_DIR}"
                OUTPUT_VARIABLE head ERROR_QUIET)
set(CONCLAVE_COMMIT_SEED 1)
if(head MATCHES "^[0-9a-f]+\n")
  string(SUBSTRING "${head}" 0 7 head)
  math(EXPR CONCLAVE_COMMIT_SEED "0x${head}")
endif()
message(STATUS "Seed of sim_commit_seeds and crash_commit_seed: ${CONCLAVE_COMMIT_SEED}")

function(conclave_add_test)
  cmake_parse_arguments(ARG "FETCH" "NAME;LABEL;TIMEOUT;COST;PROCESSORS;NAMESPACE"
                        "COMMAND;ENVIRONMENT;NEEDS" TIMEOUT 300 NAMESPACE none ${ARGN})
  if(ARG_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "${ARG_NAME}: unknown arguments: ${ARG_UNPARSED_ARGUMENTS}")
  endif()
  math(EXPR timeout "${ARG_TIMEOUT} * ${CONCLAVE_TIMEOUT_FACTOR}")
  set(options --name ${ARG_NAME} --timeout ${timeout} --namespace ${ARG_NAMESPACE})
  # The runner enforces the timeout. The limit of ctest leaves it time to fetch and to report.
  math(EXPR limit "${timeout} + 240")
  if(ARG_FETCH)
    list(APPEND options --fetch)
    math(EXPR limit "${limit} + 1200")
  endif()
  add_test(NAME ${ARG_NAME} COMMAND /usr/bin/python3
           "${CMAKE_SOURCE_DIR}/tests/support/runner/run_test.py" ${options} -- ${ARG_COMMAND})

  # scripts/test reads the targets of the selected tests from the names of their fixtures.
  list(TRANSFORM ARG_NEEDS PREPEND "target:" OUTPUT_VARIABLE fixtures)
  if(conclave IN_LIST ARG_NEEDS)
    add_dependencies(process_test_programs ${ARG_NEEDS})
  elseif(ARG_NEEDS)
    add_dependencies(other_test_programs ${ARG_NEEDS})
    list(APPEND fixtures other_test_programs)
  endif()
  set_tests_properties(${ARG_NAME} PROPERTIES LABELS "${ARG_LABEL}" TIMEOUT ${limit}
                       SKIP_RETURN_CODE 77 FIXTURES_REQUIRED "${fixtures}")
  foreach(property COST PROCESSORS ENVIRONMENT)
    if(ARG_${property})
      set_property(TEST ${ARG_NAME} PROPERTY ${property} ${ARG_${property}})
    endif()
  endforeach()
endfunction()

function(conclave_process_test)
  cmake_parse_arguments(ARG "OWN_NETWORK;ISOLATED;FETCH" "NAME;SCRIPT;LABEL;TIMEOUT;COST;PROCESSORS"
                        "ARGS;ENVIRONMENT;NEEDS" LABEL cluster TIMEOUT 300 ${ARGN})
  set(options NAMESPACE preferred)
  if(ARG_OWN_NETWORK)
    set(options NAMESPACE none)
  elseif(ARG_ISOLATED)
    set(options NAMESPACE required)
  endif()
  if(ARG_FETCH)
    list(APPEND options FETCH)
  endif()
  if(NOT ARG_ARGS AND ARG_SCRIPT MATCHES "_test\\.py$")
    set(ARG_ARGS -v)
  endif()
  get_filename_component(script "${ARG_SCRIPT}" ABSOLUTE)
  conclave_add_test(${ARG_UNPARSED_ARGUMENTS} ${options} NAME ${ARG_NAME} LABEL ${ARG_LABEL}
    TIMEOUT ${ARG_TIMEOUT} COST ${ARG_COST} PROCESSORS ${ARG_PROCESSORS}
    COMMAND /usr/bin/python3 "${script}" ${ARG_ARGS}
    NEEDS conclave ${ARG_NEEDS}
    ENVIRONMENT "CONCLAVE_BINARY=$<TARGET_FILE:conclave>"
                "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support" ${ARG_ENVIRONMENT})
endfunction()
