conclave_test(NAME released_protocol LABEL unit SOURCES protocol_test.cc
  DEPS api_rpc daemon_members daemon_security daemon_replica raft_net)
target_compile_definitions(released_protocol PRIVATE
  RELEASED_PROTOCOL="${CMAKE_CURRENT_SOURCE_DIR}/protocol-1.txt")

conclave_process_test(NAME released_configurations SCRIPT configurations_test.py TIER 1)
conclave_process_test(NAME released_data SCRIPT released.py ARGS check $<TARGET_FILE:conclave>)
conclave_process_test(NAME released_surface SCRIPT surface.py ARGS check $<TARGET_FILE:conclave>
  TIER 1)
