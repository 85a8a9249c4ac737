# Profile-guided optimisation. The profile is part of the source, so the build stays reproducible.
# `scripts/bench training` records it. It counts the branches of the source, so it serves every
# architecture, and a function that has changed since is optimised as usual.

option(CONCLAVE_PGO "Optimise for the counts in cmake/profile.tar.xz (Clang 19 or later)" OFF)
if(NOT CONCLAVE_PGO OR NOT CMAKE_CXX_COMPILER_ID MATCHES "Clang"
   OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19)
  return()
endif()

set(archive "${CMAKE_CURRENT_LIST_DIR}/profile.tar.xz")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${archive}")
# A new profile gets a new path, so that everything is compiled again.
file(SHA1 "${archive}" checksum)
set(folder "${CMAKE_BINARY_DIR}/profile-${checksum}")
file(ARCHIVE_EXTRACT INPUT "${archive}" DESTINATION "${folder}")
add_compile_options("-fprofile-instr-use=${folder}/conclave.profdata"
                    -Wno-profile-instr-unprofiled -Wno-profile-instr-out-of-date)
