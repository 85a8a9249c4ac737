# Prefers an installed Clang to the system's default compiler, which on Debian 12 is too old.
# CMAKE_CXX_COMPILER overrides this choice, and so does CXX, which the presets clear. It must be
# made before project().

function(conclave_is_recent_clang result path)
  execute_process(COMMAND "${path}" -dumpversion OUTPUT_VARIABLE version ERROR_QUIET)
  if(NOT version VERSION_GREATER_EQUAL 19)
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()

if(NOT CMAKE_CXX_COMPILER AND "$ENV{CXX}" STREQUAL "")
  # 19 comes first because releases are built and tested with it.
  find_program(CMAKE_CXX_COMPILER NAMES clang++-19 clang++ clang++-22 clang++-21 clang++-20
               VALIDATOR conclave_is_recent_clang DOC "The C++ compiler")
  if(NOT CMAKE_CXX_COMPILER)
    unset(CMAKE_CXX_COMPILER CACHE)
  endif()
endif()
