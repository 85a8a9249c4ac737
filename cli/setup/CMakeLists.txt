conclave_library(COLD
  DEPS base_core base_run base_net api_model api_codec api_acl api_cloud_object_store
       daemon_security cli_agent_config cli_commands cli_offline cli_wrapper cli_agent_process
       fmt::fmt)
# No code refers to a DeclaredCommand, so the linker would not take its object from the archive.
set_property(TARGET cli_setup APPEND PROPERTY INTERFACE_LINK_LIBRARIES $<TARGET_OBJECTS:cli_setup>)
# These commands build on the process, whose folder defines the program.
target_link_libraries(conclave PRIVATE cli_setup)
