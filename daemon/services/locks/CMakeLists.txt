conclave_library(
  DEPS base_core base_run api_locks daemon_command daemon_tables daemon_state daemon_read
       daemon_request fmt::fmt)
