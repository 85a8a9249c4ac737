# Precompiled headers (cmake/precompiled). They hold the headers that most sources include and the
# templates that most sources instantiate, which would otherwise be half of the compile time.

# By default CMake makes them system headers, in which the compiler reports no warning.
set(CMAKE_PCH_PROLOGUE "")

# Without inlining, Clang can compile the functions of a precompiled header once for all its users.
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang" AND NOT CONCLAVE_OPTIMISED)
  set(CONCLAVE_PCH_CODEGEN ON)
else()
  set(CONCLAVE_PCH_CODEGEN OFF)
endif()

# Adds the target `maker`, which precompiles cmake/precompiled/<kind>.h.
function(conclave_add_precompiled maker kind extra_flags)
  set(empty "${CMAKE_BINARY_DIR}/${maker}.cc")
  file(CONFIGURE OUTPUT "${empty}" CONTENT "")
  add_library(${maker} STATIC "${empty}")
  target_include_directories(${maker} PRIVATE "${CMAKE_SOURCE_DIR}")
  target_compile_options(${maker} PRIVATE ${CONCLAVE_WARNINGS} -Wno-shadow ${extra_flags})
  target_link_libraries(${maker} PUBLIC asio fmt::fmt)
  if(kind STREQUAL "test")
    target_link_libraries(${maker} PUBLIC GTest::gtest)
  endif()
  target_precompile_headers(${maker} PRIVATE <cmake/precompiled/${kind}.h>)

  # The result contains the paths of this checkout, so ccache must neither store nor hash it. It
  # hashes this file instead, and every header that went into the result (CCACHE_DEPEND).
  set_property(TARGET ${maker} PROPERTY CXX_COMPILER_LAUNCHER ${CONCLAVE_COMPILER_ENVIRONMENT})
  file(CONFIGURE OUTPUT "CMakeFiles/${maker}.dir/cmake_pch.hxx.pch.sum"
       CONTENT "${maker} ${CONCLAVE_PCH_CODEGEN}")

  if(CONCLAVE_PCH_CODEGEN AND NOT extra_flags)
    target_compile_options(${maker} PRIVATE -fpch-codegen -ffunction-sections -fdata-sections)
    set_property(SOURCE "${empty}" APPEND PROPERTY COMPILE_FLAGS "-Xclang -building-pch-with-obj")
    # Unused functions in that object refer to libraries that a program may not link.
    target_link_options(${maker} INTERFACE -Wl,--gc-sections)
  endif()
endfunction()

# Makes `target` use the header of that `kind`: library, server or test. A precompiled header must
# be built with its users' flags, so there is one per set of `extra_flags`.
function(conclave_precompile target kind extra_flags)
  string(MAKE_C_IDENTIFIER "precompiled_${kind}${extra_flags}" maker)
  if(NOT TARGET ${maker})
    conclave_add_precompiled(${maker} ${kind} "${extra_flags}")
  endif()
  target_link_libraries(${target} PRIVATE ${maker})
  target_precompile_headers(${target} REUSE_FROM ${maker})
endfunction()
