conclave_library(
  DEPS base_core base_run api_model api_codec api_query daemon_request daemon_read daemon_state
       daemon_store daemon_tables fmt::fmt)
