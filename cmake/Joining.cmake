# Unity builds (CONCLAVE_JOINED). Most compile time goes to the headers and templates that
# neighbouring sources share, so those are compiled as few times as possible.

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
  # GCC takes an included source for a header, and would warn of its file-local types.
  target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endfunction()
