conclave_program(NAME raft_counter SOURCES counter.cc DEPS raft_host)
conclave_add_test(NAME raft_counter LABEL unit TIER 1 NEEDS raft_counter
                  COMMAND $<TARGET_FILE:raft_counter>)
