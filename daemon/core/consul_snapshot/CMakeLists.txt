conclave_library(COLD
  DEPS base_core base_run api_model api_formats_msgpack daemon_command daemon_store daemon_tables
       daemon_state daemon_snapshot fmt::fmt)
