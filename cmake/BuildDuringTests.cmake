# ctest reads this file. In a complete run of scripts/test, the C++ tests are compiled while the
# process tests run. Those mostly wait, and the low priority gives the compiler only idle time.
if(DEFINED ENV{CONCLAVE_BUILD_JOBS})
  add_test(build_test_programs nice -n 19 "@CMAKE_COMMAND@" --build "@CMAKE_BINARY_DIR@"
           --target other_test_programs --parallel $ENV{CONCLAVE_BUILD_JOBS})
  set_tests_properties(build_test_programs PROPERTIES
    FIXTURES_SETUP other_test_programs LABELS build COST 10000 TIMEOUT 5400)
endif()
