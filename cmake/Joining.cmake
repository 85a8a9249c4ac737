# Unity builds (CONCLAVE_JOINED) and precompiled headers. Most compile time goes to the headers and
# templates that neighbouring sources share, so those are compiled as few times as possible.

# Source bytes per unity file. Larger ones save little more, need more memory and rebuild more
# slowly after an edit.
set(CONCLAVE_UNIT_BYTES 200000)

# Adds the sources to `target` as a few unity files of about equal size, which #include them.
function(conclave_join target)
  set(total 0)
  foreach(source ${ARGN})
    file(SIZE "${CMAKE_CURRENT_SOURCE_DIR}/${source}" size)
    math(EXPR total "${total} + ${size}")
  endforeach()
  math(EXPR last "${total} / ${CONCLAVE_UNIT_BYTES}")

  set(before 0)
  foreach(source ${ARGN})
    get_filename_component(path "${source}" ABSOLUTE)
    file(SIZE "${path}" size)
    file(RELATIVE_PATH name "${CMAKE_SOURCE_DIR}" "${path}")
    math(EXPR unit "${before} * (${last} + 1) / ${total}")
    string(APPEND text_${unit} "#include \"${name}\"\n")
    math(EXPR before "${before} + ${size}")
  endforeach()

  foreach(unit RANGE ${last})
    set(path "${CMAKE_CURRENT_BINARY_DIR}/${target}_${unit}.cc")
    file(CONFIGURE OUTPUT "${path}" CONTENT "${text_${unit}}" @ONLY)
    target_sources(${target} PRIVATE "${path}")
  endforeach()
  # A file-local name in one source would otherwise trigger shadow warnings in the next.
  target_compile_options(${target} PRIVATE -Wno-shadow)
endfunction()

# Makes `target` use cmake/precompiled_library.h or cmake/precompiled_test.h, depending on `kind`. A
# precompiled header must be built with its users' flags, so there is one per set of `extra_flags`.
function(conclave_precompile target kind extra_flags)
  string(MAKE_C_IDENTIFIER "precompiled_${kind}${extra_flags}" maker)
  if(NOT TARGET ${maker})
    set(empty "${CMAKE_BINARY_DIR}/empty.cc")
    file(CONFIGURE OUTPUT "${empty}" CONTENT "")
    add_library(${maker} STATIC "${empty}")
    target_include_directories(${maker} PRIVATE "${CMAKE_SOURCE_DIR}")
    target_compile_options(${maker} PRIVATE ${extra_flags})
    target_link_libraries(${maker} PUBLIC asio fmt::fmt $<$<STREQUAL:${kind},test>:GTest::gtest>)
    target_precompile_headers(${maker} PRIVATE "${CMAKE_SOURCE_DIR}/cmake/precompiled_${kind}.h")
    file(SHA256 "${CMAKE_SOURCE_DIR}/cmake/precompiled_library.h" sum)
    file(WRITE "${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${maker}.dir/cmake_pch.hxx.pch.sum"
         "${maker} ${sum} ${CMAKE_CXX_COMPILER_VERSION} Boost ${Boost_VERSION}")
  endif()
  target_link_libraries(${target} PRIVATE ${maker})
  target_precompile_headers(${target} REUSE_FROM ${maker})
endfunction()
