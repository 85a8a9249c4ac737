# Registers tests with ctest. Each one runs under tests/support/runner/run_test.py.
#
# conclave_process_test(NAME name SCRIPT a_test.py [ARGS ...] [OWN_NETWORK | ISOLATED] ...)
#   A Python script that runs the program, in a network namespace that has only loopback. The label
#   defaults to "cluster", and the arguments of a *_test.py default to -v.
#     ISOLATED     The script uses fixed ports, mounts or foreign addresses. It runs as root of a
#                  user namespace, and is skipped on a machine without namespaces. Other scripts
#                  share the network of such a machine.
#     OWN_NETWORK  The script creates its own namespaces, so it gets none.
#   A script that imports tests/support/seeded.py also gets the label "seeded".
#
# conclave_add_test(NAME name LABEL label COMMAND program ... [NAMESPACE required] ...)
#   Any other command.
#
# Both functions take these options:
#     TIER n               1: scripts/test runs the test; tests/README.md has the conditions.
#                          2, the default: .ci/run adds it. 3: `scripts/test-full heavy` runs it.
#     SANITIZED            `scripts/test-full heavy` runs the test with sanitizers.
#     TIMEOUT s            The test counts as hung after this time. The default is 300.
#     SLOTS n              The test takes at least n tenths of a core, because it cannot bear delay.
#     ENVIRONMENT A=b ...  The test gets these variables.
#     NEEDS target ...     scripts/test builds these targets before it runs the test.
#     FETCH                The command first runs with --fetch on the machine's network, to download
#                          and build what it needs.

option(CONCLAVE_ALL_TIERS "Give ctest all tests, not only the first tier (tests/README.md)" OFF)

set(times "${CMAKE_SOURCE_DIR}/tests/times.txt")
file(READ "${times}" CONCLAVE_TEST_TIMES)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${times}")

# Long tests start first, and each takes one of ctest's slots for every tenth of a core that it was
# measured to use. A test that mostly waits still gets two, for its bursts. The scripts give ctest
# as many slots as the machine can serve (tests/support/runner/speed.py).
function(conclave_schedule name slots_min)
  set(cpu 200)  # Tenths of a second, for a test that has not been measured yet.
  set(wall 1000)
  if(CONCLAVE_TEST_TIMES MATCHES "\n${name} ([0-9]+)\\.([0-9]) ([0-9]+)\\.([0-9])")
    math(EXPR cpu "${CMAKE_MATCH_1} * 10 + ${CMAKE_MATCH_2}")
    math(EXPR wall "${CMAKE_MATCH_3} * 10 + ${CMAKE_MATCH_4}")
  endif()
  if(CONCLAVE_SANITIZE)  # Sanitizers about triple the CPU time.
    math(EXPR wall "${wall} + 2 * ${cpu}")
    math(EXPR cpu "3 * ${cpu}")
  endif()
  math(EXPR slots "1 + (9 * ${cpu} + ${wall} / 2) / ${wall}")
  if(slots LESS slots_min)
    set(slots ${slots_min})
  endif()
  set_tests_properties(${name} PROPERTIES COST ${wall} PROCESSORS ${slots})
endfunction()

function(conclave_add_test)
  cmake_parse_arguments(ARG "FETCH;SANITIZED" "NAME;TIER;TIMEOUT;SLOTS;NAMESPACE"
                        "LABEL;COMMAND;ENVIRONMENT;NEEDS"
                        TIER 2 TIMEOUT 300 SLOTS 2 NAMESPACE none ${ARGN})
  if(ARG_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "${ARG_NAME}: unknown arguments: ${ARG_UNPARSED_ARGUMENTS}")
  endif()
  if(NOT ARG_TIER EQUAL 1 AND NOT CONCLAVE_ALL_TIERS)
    return()
  endif()
  math(EXPR timeout "${ARG_TIMEOUT} * ${CONCLAVE_TIMEOUT_FACTOR}")
  if(ARG_TIER EQUAL 1)
    if(ARG_FETCH OR ARG_NAMESPACE STREQUAL required)
      message(FATAL_ERROR "${ARG_NAME}: the first tier needs no network and no namespaces")
    endif()
    set(timeout 1800)  # Only a hang takes this long, even on a slow machine.
  endif()
  set(options --name ${ARG_NAME} --tier ${ARG_TIER} --timeout ${timeout}
              --namespace ${ARG_NAMESPACE} --times "${CMAKE_BINARY_DIR}/times/${ARG_NAME}")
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
  set(labels ${ARG_LABEL} tier${ARG_TIER})
  if(ARG_SANITIZED)
    list(APPEND labels sanitized)
  endif()
  set_tests_properties(${ARG_NAME} PROPERTIES LABELS "${labels}" TIMEOUT ${limit}
    SKIP_RETURN_CODE 77 FIXTURES_REQUIRED "${fixtures}" ENVIRONMENT "${ARG_ENVIRONMENT}")
  if(CONCLAVE_ALL_TIERS)  # Otherwise `ctest -j N` runs N tests, as usual.
    conclave_schedule(${ARG_NAME} ${ARG_SLOTS})
  endif()
endfunction()

function(conclave_process_test)
  cmake_parse_arguments(ARG "OWN_NETWORK;ISOLATED;FETCH;SANITIZED"
                        "NAME;SCRIPT;LABEL;TIER;TIMEOUT;SLOTS" "ARGS;ENVIRONMENT;NEEDS"
                        LABEL cluster TIER 2 TIMEOUT 300 SLOTS 2 ${ARGN})
  set(options NAMESPACE preferred)
  if(ARG_OWN_NETWORK)
    set(options NAMESPACE none)
  elseif(ARG_ISOLATED)
    set(options NAMESPACE required)
  endif()
  foreach(flag FETCH SANITIZED)
    if(ARG_${flag})
      list(APPEND options ${flag})
    endif()
  endforeach()
  if(NOT ARG_ARGS AND ARG_SCRIPT MATCHES "_test\\.py$")
    set(ARG_ARGS -v)
  endif()
  get_filename_component(script "${ARG_SCRIPT}" ABSOLUTE)
  file(STRINGS "${script}" is_seeded REGEX "^from seeded import")
  if(is_seeded)
    list(APPEND ARG_LABEL seeded)
  endif()
  conclave_add_test(${ARG_UNPARSED_ARGUMENTS} ${options} NAME ${ARG_NAME} LABEL ${ARG_LABEL}
    TIER ${ARG_TIER} TIMEOUT ${ARG_TIMEOUT} SLOTS ${ARG_SLOTS}
    COMMAND /usr/bin/python3 "${script}" ${ARG_ARGS}
    NEEDS conclave ${ARG_NEEDS}
    ENVIRONMENT "CONCLAVE_BINARY=$<TARGET_FILE:conclave>" "CONCLAVE_CXX=${CMAKE_CXX_COMPILER}"
                "PYTHONPATH=${CMAKE_SOURCE_DIR}/tests/support" ${ARG_ENVIRONMENT})
endfunction()
