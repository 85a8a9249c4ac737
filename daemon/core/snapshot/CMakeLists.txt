conclave_library(DEPS base_core base_run raft_core daemon_command daemon_store daemon_state
                      daemon_tables fmt::fmt)
