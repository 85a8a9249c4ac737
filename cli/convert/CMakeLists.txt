conclave_library(COLD
  DEPS base_core base_run api_codec api_zookeeper cli_agent_config cli_commands
       cli_peer_files fmt::fmt PkgConfig::YAML)
# No code refers to a DeclaredCommand, so the linker would not take its object from the archive.
set_property(TARGET cli_convert APPEND PROPERTY
             INTERFACE_LINK_LIBRARIES $<TARGET_OBJECTS:cli_convert>)
