# Installs the configuration and the systemd files under CMAKE_INSTALL_PREFIX. With the prefix /usr,
# the configuration goes to /etc. With any other prefix, it goes to <prefix>/etc and the paths
# inside the systemd files are rewritten to match.
set(installed "${CMAKE_INSTALL_PREFIX}")
set(made "${CMAKE_CURRENT_LIST_DIR}")
if(installed MATCHES "(^|/)usr/?$")
  get_filename_component(root "${installed}" DIRECTORY)
  string(REGEX REPLACE "/$" "" root "${root}")
  set(settings "${root}/etc/conclave")
else()
  set(settings "${installed}/etc/conclave")
endif()

# Never overwrite an existing configuration file, which may have local edits.
if(EXISTS "$ENV{DESTDIR}${settings}/conclave.hcl")
  message(STATUS "Kept: $ENV{DESTDIR}${settings}/conclave.hcl")
else()
  file(INSTALL "${made}/config/conclave.hcl" DESTINATION "${settings}")
endif()

function(install_for_prefix file folder name)
  file(READ "${made}/systemd/${file}" text)
  if(NOT installed MATCHES "(^|/)usr/?$")
    string(REPLACE "/usr/bin/" "${installed}/bin/" text "${text}")
    string(REPLACE "/usr/share/" "${installed}/share/" text "${text}")
    string(REPLACE "/etc/conclave" "${settings}" text "${text}")
  endif()
  string(RANDOM LENGTH 12 scratch)
  set(scratch "/tmp/conclave-install-${scratch}")
  file(WRITE "${scratch}/${name}" "${text}")
  file(INSTALL "${scratch}/${name}" DESTINATION "${installed}/lib/${folder}")
  file(REMOVE_RECURSE "${scratch}")
endfunction()

install_for_prefix(conclave-server.service systemd/system conclave-server.service)
install_for_prefix(conclave-agent.service systemd/system conclave-agent.service)
install_for_prefix(conclave-secure.service systemd/system conclave-secure.service)
install_for_prefix(conclave.sysusers sysusers.d conclave.conf)
install_for_prefix(conclave.tmpfiles tmpfiles.d conclave.conf)
