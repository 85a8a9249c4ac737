# conclave_library(DEPS base_core fmt::fmt ...)
#   The static library of all sources in the current folder and its subfolders but main.cc;
#   base/core becomes target base_core. The groups in daemon/ are left out, so daemon/core/store
#   becomes daemon_store. With COLD, the release optimises the library less. That is for code that
#   does no work for each request.
# conclave_program(NAME name SOURCES a.cc ... DEPS base_core ...)
#   A program that is no test itself.
# conclave_test(NAME name LABEL unit SOURCES a_test.cc ... DEPS raft_core ... [REAL_TIME])
#   One GoogleTest program and one ctest entry of that name and label, in the first tier. With
#   REAL_TIME, cases with "real_time" in their names run in the second tier, as name_real_time.
#
# All take HOT, for code that tests run for minutes: it gets CONCLAVE_HOT_FLAGS behind all others.
# And ALONE, for sources that must not be joined because they have options of their own.

include(Joining)
include(Precompiled)
include(Tests)

# Gives `target` its sources, warnings and the precompiled header that suits what it links.
function(conclave_compile target)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" "HOT" "SOURCES;ALONE")
  target_include_directories(${target} PUBLIC "${CMAKE_SOURCE_DIR}")
  target_compile_options(${target} PRIVATE ${CONCLAVE_WARNINGS})
  set(extra_flags "")
  if(ARG_HOT)
    separate_arguments(extra_flags UNIX_COMMAND "${CONCLAVE_HOT_FLAGS}")
    target_compile_options(${target} PRIVATE ${extra_flags})
  endif()
  if(CONCLAVE_JOINED)
    conclave_join(${target} ${ARG_SOURCES})
    get_target_property(linked ${target} LINK_LIBRARIES)
    set(kind library)
    if(linked MATCHES "GTest::")
      set(kind test)
    elseif("${target};${linked}" MATCHES "daemon_")
      set(kind server)
    endif()
    conclave_precompile(${target} ${kind} "${extra_flags}")
  else()
    target_sources(${target} PRIVATE ${ARG_SOURCES})
  endif()
  target_sources(${target} PRIVATE ${ARG_ALONE})
  # The sanitizers' data has two million pointers, which every start would have to relocate.
  if(CONCLAVE_SANITIZE MATCHES "address")
    target_link_options(${target} PRIVATE -no-pie)
  endif()
endfunction()

function(conclave_library)
  cmake_parse_arguments(ARG "HOT;COLD" "" "ALONE;DEPS" ${ARGN})
  file(RELATIVE_PATH folder "${CMAKE_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}")
  string(REGEX REPLACE "^daemon/[a-z]+/" "daemon/" target "${folder}")
  string(REPLACE "/" "_" target "${target}")
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" *.cc)
  list(REMOVE_ITEM sources main.cc ${ARG_ALONE})
  add_library(${target} STATIC)
  target_link_libraries(${target} PUBLIC ${ARG_DEPS})
  conclave_compile(${target} HOT ${ARG_HOT} SOURCES ${sources} ALONE ${ARG_ALONE})
  if(ARG_COLD)
    target_compile_options(${target} PRIVATE ${CONCLAVE_COLD_FLAGS})
  else()
    set_property(GLOBAL APPEND PROPERTY CONCLAVE_FAST_LIBRARIES $<TARGET_FILE:${target}>)
  endif()
endfunction()

# The linker keeps the first copy of an inline function, which must not be a COLD library's. This
# puts all other libraries that are defined so far first.
function(conclave_link_cold_libraries_last program)
  if(CONCLAVE_COLD_FLAGS)
    get_property(fast GLOBAL PROPERTY CONCLAVE_FAST_LIBRARIES)
    target_link_options(${program} PRIVATE LINKER:--whole-archive ${fast} LINKER:--no-whole-archive)
  endif()
endfunction()

function(conclave_program)
  cmake_parse_arguments(ARG "HOT" "NAME" "SOURCES;ALONE;DEPS" ${ARGN})
  add_executable(${ARG_NAME})
  target_link_libraries(${ARG_NAME} PRIVATE ${ARG_DEPS})
  conclave_compile(${ARG_NAME} HOT ${ARG_HOT} SOURCES ${ARG_SOURCES} ALONE ${ARG_ALONE})
endfunction()

function(conclave_test)
  cmake_parse_arguments(ARG "HOT;REAL_TIME" "NAME;LABEL" "SOURCES;ALONE;DEPS" ${ARGN})
  add_executable(${ARG_NAME})
  target_link_libraries(${ARG_NAME} PRIVATE ${ARG_DEPS} GTest::gtest_main)
  conclave_compile(${ARG_NAME} HOT ${ARG_HOT} SOURCES ${ARG_SOURCES} ALONE ${ARG_ALONE})
  conclave_add_test(NAME ${ARG_NAME} LABEL ${ARG_LABEL} TIER 1 NEEDS ${ARG_NAME}
                    COMMAND $<TARGET_FILE:${ARG_NAME}>)
  if(ARG_REAL_TIME)
    set_property(TEST ${ARG_NAME} PROPERTY ENVIRONMENT GTEST_FILTER=-*real_time*)
    conclave_add_test(NAME ${ARG_NAME}_real_time LABEL ${ARG_LABEL} SANITIZED NEEDS ${ARG_NAME}
                      COMMAND $<TARGET_FILE:${ARG_NAME}> --gtest_filter=*real_time*)
  endif()
endfunction()
