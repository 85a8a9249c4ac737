# What is installed, and the two Debian packages that CPack makes of it (scripts/package):
# `conclave`, and `conclave-consul` with the name consul.

# For the archive (archive/make_archive.py).
add_executable(launcher archive/launcher.cc)
target_compile_options(launcher PRIVATE ${CONCLAVE_WARNINGS} -fno-exceptions -fno-sanitize=all)
target_link_options(launcher PRIVATE -static-pie -nostdlib++ -fno-sanitize=all
                    -Wno-unused-command-line-argument)

if(NOT TARGET conclave OR CONCLAVE_SANITIZE)
  return()
endif()

set(man_page "${CMAKE_CURRENT_BINARY_DIR}/conclave.1.gz")
add_custom_command(
  OUTPUT "${man_page}"
  COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/man/make_man.py"
          ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:conclave> | gzip -9n > "${man_page}"
  DEPENDS conclave man/make_man.py
  VERBATIM)
add_custom_target(man_page DEPENDS "${man_page}")

# Paths are below the prefix: /usr/local, or /usr for the packages.
install(TARGETS conclave DESTINATION bin COMPONENT conclave)
install(FILES "${man_page}" DESTINATION share/man/man1 COMPONENT conclave OPTIONAL)
install(SCRIPT install_settings.cmake COMPONENT conclave)
install(FILES completions/conclave.bash DESTINATION share/bash-completion/completions
        RENAME conclave COMPONENT conclave)
install(FILES completions/_conclave DESTINATION share/zsh/vendor-completions COMPONENT conclave)
install(FILES completions/conclave.fish DESTINATION share/fish/vendor_completions.d
        COMPONENT conclave)
install(FILES "${CMAKE_SOURCE_DIR}/LICENSE" DESTINATION share/doc/conclave RENAME copyright
        COMPONENT conclave)
install(FILES "${CMAKE_SOURCE_DIR}/CHANGELOG.md" systemd/script-checks.conf
        DESTINATION share/doc/conclave COMPONENT conclave)
install(DIRECTORY "${CMAKE_SOURCE_DIR}/docs/" DESTINATION share/doc/conclave COMPONENT conclave)
install(DIRECTORY grafana prometheus DESTINATION share/conclave COMPONENT conclave)

# The name consul, for scripts and habits. Only when asked for: a real one may be there too.
file(MAKE_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}/links")
foreach(link
    "bin/consul|conclave"
    "share/bash-completion/completions/consul|conclave"
    "share/man/man1/consul.1.gz|conclave.1.gz")
  string(REPLACE "|" ";" link "${link}")
  list(GET link 0 name)
  list(GET link 1 target)
  get_filename_component(folder "${name}" DIRECTORY)
  get_filename_component(leaf "${name}" NAME)
  file(CREATE_LINK "${target}" "${CMAKE_CURRENT_BINARY_DIR}/links/${leaf}-of-${target}" SYMBOLIC)
  install(FILES "${CMAKE_CURRENT_BINARY_DIR}/links/${leaf}-of-${target}" DESTINATION "${folder}"
          RENAME "${leaf}" COMPONENT consul EXCLUDE_FROM_ALL)
endforeach()
install(FILES "${CMAKE_SOURCE_DIR}/LICENSE" DESTINATION share/doc/conclave-consul
        RENAME copyright COMPONENT consul EXCLUDE_FROM_ALL)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME conclave)
set(CPACK_PACKAGE_CONTACT "The Conclave authors <conclave@localhost>")
set(CPACK_PACKAGING_INSTALL_PREFIX "/usr")
set(CPACK_COMPONENTS_ALL conclave consul)
set(CPACK_STRIP_FILES ON)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE
    GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)

set(CPACK_DEBIAN_CONCLAVE_PACKAGE_NAME conclave)
set(CPACK_DEBIAN_CONCLAVE_DESCRIPTION
    "Service discovery with health checks, a key/value store, sessions and locks
Compatible with Consul's HTTP API and command line, and replicated with Raft.
No service runs until you run 'conclave cluster init' or 'conclave cluster join'.")
set(CPACK_DEBIAN_PACKAGE_VERSION ${PROJECT_VERSION})
if(NOT CONCLAVE_OPTIMISED)
  # A version with a tilde is lower than the one without, so the optimised package is an upgrade.
  string(APPEND CPACK_DEBIAN_PACKAGE_VERSION "~unoptimised")
  string(APPEND CPACK_DEBIAN_CONCLAVE_DESCRIPTION "
This build is not optimised. For real load, install the package of 'scripts/package' over it.")
endif()
set(CPACK_DEBIAN_CONCLAVE_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_CONCLAVE_PACKAGE_DEPENDS passwd)
set(CPACK_DEBIAN_CONCLAVE_PACKAGE_RECOMMENDS "systemd, ca-certificates, tzdata")
set(CPACK_DEBIAN_CONCLAVE_PACKAGE_CONTROL_EXTRA
    "${CMAKE_CURRENT_SOURCE_DIR}/debian/postinst" "${CMAKE_CURRENT_SOURCE_DIR}/debian/prerm"
    "${CMAKE_CURRENT_SOURCE_DIR}/debian/postrm")
set(CPACK_PRE_BUILD_SCRIPTS "${CMAKE_CURRENT_SOURCE_DIR}/debian/move_settings.cmake")

set(CPACK_DEBIAN_CONSUL_PACKAGE_NAME conclave-consul)
set(CPACK_DEBIAN_CONSUL_DESCRIPTION
    "Provides the consul command as an alias of conclave, for existing scripts.")
set(CPACK_DEBIAN_CONSUL_PACKAGE_DEPENDS "conclave (= ${CPACK_DEBIAN_PACKAGE_VERSION})")
set(CPACK_DEBIAN_CONSUL_PACKAGE_CONFLICTS consul)
set(CPACK_DEBIAN_CONSUL_PACKAGE_ARCHITECTURE all)
include(CPack)
