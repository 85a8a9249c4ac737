# The compiler, the language level and the warnings that all of our own code is built with.

string(CONCAT remedy "Install Clang 19 or later (on Debian: scripts/deps), unset CXX, and run "
                     "cmake again with --fresh.")
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
    message(FATAL_ERROR "GCC ${CMAKE_CXX_COMPILER_VERSION} miscompiles coroutines: it destroys the "
                        "temporaries of a statement with co_await twice. ${remedy}")
  elseif(CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
    message(WARNING "Conclave is tested with GCC 16, not ${CMAKE_CXX_COMPILER_VERSION}. ${remedy}")
  endif()
elseif(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19)
  message(FATAL_ERROR "Clang ${CMAKE_CXX_COMPILER_VERSION} lacks std::expected. ${remedy}")
endif()

if(CMAKE_BUILD_TYPE MATCHES "Rel" OR CMAKE_CXX_FLAGS MATCHES "-O[^0]")
  set(CONCLAVE_OPTIMISED ON)
else()
  set(CONCLAVE_OPTIMISED OFF)
  message(STATUS "This build is not optimised. For real load, use: cmake --preset release")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
# The same for libraries and programs, so that they can share a precompiled header.
add_compile_options(-pthread -fPIE)
add_link_options(-pie)

option(CONCLAVE_JOINED "Join sources and precompile headers; hides a missing #include" ON)
if(CONCLAVE_JOINED AND CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  # Without its time, so that ccache knows it again.
  add_compile_options("SHELL:-Xclang -fno-pch-timestamp")
  # CMake also names the header that it was made of, by a path that ccache does not make relative.
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
endif()

# Transparent huge pages save the compiler most of its page faults.
set(CONCLAVE_COMPILER_ENVIRONMENT /usr/bin/env GLIBC_TUNABLES=glibc.malloc.hugetlb=1)
if(NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CONCLAVE_COMPILER_ENVIRONMENT})
  find_program(CCACHE ccache)
  if(CCACHE)
    # All checkouts share the cache, because ccache makes paths relative. Precompiled.cmake says how
    # it recognises a precompiled header.
    list(APPEND CMAKE_CXX_COMPILER_LAUNCHER "CCACHE_BASEDIR=${CMAKE_SOURCE_DIR}" CCACHE_NOHASHDIR=1
         CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1 CCACHE_SLOPPINESS=pch_defines,time_macros "${CCACHE}")
  endif()
endif()

# Assertions and debug information name files as the repository does, so the program is the same
# wherever it was built. The compiler gets relative paths from ccache, and absolute ones otherwise.
file(RELATIVE_PATH relative_source_dir "${CMAKE_BINARY_DIR}" "${CMAKE_SOURCE_DIR}")
string(REGEX REPLACE "/$" "" relative_source_dir "${relative_source_dir}")
add_compile_options("-ffile-prefix-map=${relative_source_dir}/="
                    "-ffile-prefix-map=${CMAKE_SOURCE_DIR}/="
                    "-ffile-prefix-map=${CMAKE_BINARY_DIR}=.")

find_program(LLD NAMES ld.lld-19 ld.lld)
if(LLD AND CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  add_link_options(--ld-path=${LLD})
endif()

# Assertions are part of the product: NDEBUG is never defined (base/core/assert.h does not look at
# it). Every build has the standard library's assertions, so tests abort where a release would.
add_compile_options(-D_GLIBCXX_ASSERTIONS)
# Packages are stripped, and line tables take a seventh of the build's time. To profile by lines,
# add -g1 to CMAKE_CXX_FLAGS.
set(CMAKE_CXX_FLAGS_RELEASE "-O2")

set(CONCLAVE_WARNINGS -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wnon-virtual-dtor)
# A designated initialiser names what differs from the default; the rest is meant to be left out.
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
  list(APPEND CONCLAVE_WARNINGS -Wthread-safety -Wimplicit-fallthrough
       -Wno-missing-designated-field-initializers)
else()
  list(APPEND CONCLAVE_WARNINGS -Wno-missing-field-initializers)
  # GCC reports this wrongly for initializer lists in conditional expressions.
  list(APPEND CONCLAVE_WARNINGS -Wno-dangling-pointer)
endif()

set(CONCLAVE_SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined")
if(CONCLAVE_SANITIZE)
  add_compile_options(-fsanitize=${CONCLAVE_SANITIZE} -fno-omit-frame-pointer
                      -fno-sanitize-recover=undefined)
  add_link_options(-fsanitize=${CONCLAVE_SANITIZE})
endif()

# Tests get so many times their seconds before they count as hung.
set(CONCLAVE_TIMEOUT_FACTOR 1)
# scripts/test-full runs the long variants of the tests on the release build.
if(CONCLAVE_SANITIZE MATCHES "thread" OR CMAKE_BUILD_TYPE STREQUAL "Release")
  set(CONCLAVE_TIMEOUT_FACTOR 4)
endif()

option(CONCLAVE_HARDENED "Build with the hardening flags of a release" OFF)
if(CONCLAVE_HARDENED)
  add_compile_options(-fstack-protector-strong -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    add_compile_options(-fcf-protection=full)
  elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
    add_compile_options(-mbranch-protection=standard)
  endif()
  add_link_options(-Wl,-z,relro,-z,now -pie)
endif()

# Calls across our static libraries are inlined: most of a request's path crosses five of them.
option(CONCLAVE_LTO "Optimise over all files together when linking (ThinLTO)" OFF)
if(CONCLAVE_LTO)
  if(NOT LLD OR NOT CMAKE_CXX_COMPILER_ID MATCHES "Clang")
    message(FATAL_ERROR "CONCLAVE_LTO needs Clang and its linker, lld")
  endif()
  # lld needs no index in an archive, and the ar of another LLVM could not make one.
  set(CMAKE_CXX_ARCHIVE_CREATE "<CMAKE_AR> qcS <TARGET> <LINK_FLAGS> <OBJECTS>")
  set(CMAKE_CXX_ARCHIVE_APPEND "<CMAKE_AR> qS <TARGET> <LINK_FLAGS> <OBJECTS>")
  set(CMAKE_CXX_ARCHIVE_FINISH "")
  add_compile_options(-flto=thin)
  add_link_options(-flto=thin -Wl,--thinlto-cache-dir=${CMAKE_BINARY_DIR}/lto-cache)
  # Libraries that are marked COLD compile in half the time with these flags.
  set(CONCLAVE_COLD_FLAGS -fno-lto -O1 "SHELL:-mllvm -inline-threshold=25")
endif()
