conclave_test(NAME released_protocol LABEL unit SOURCES protocol_test.cc
  DEPS api_rpc daemon_members daemon_security daemon_replica raft_net)
target_compile_definitions(released_protocol PRIVATE
  RELEASED_PROTOCOL="${CMAKE_CURRENT_SOURCE_DIR}/protocol-1.txt")

if(TARGET conclave)
  add_test(NAME released_data COMMAND /usr/bin/python3
    "${CMAKE_CURRENT_SOURCE_DIR}/released.py" check $<TARGET_FILE:conclave>)
  add_test(NAME released_surface COMMAND /usr/bin/python3
    "${CMAKE_CURRENT_SOURCE_DIR}/surface.py" check $<TARGET_FILE:conclave>)
  set_tests_properties(released_data released_surface PROPERTIES LABELS cluster TIMEOUT 300)
endif()
