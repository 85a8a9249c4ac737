conclave_library(COLD
  DEPS base_core base_run base_net api_model api_codec api_query api_http agent_rules agent_checks
       cli_commands fmt::fmt)
# No code refers to a DeclaredCommand, so the linker would not take its object from the archive.
set_property(TARGET cli_wrapper APPEND PROPERTY
             INTERFACE_LINK_LIBRARIES $<TARGET_OBJECTS:cli_wrapper>)
