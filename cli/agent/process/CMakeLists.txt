conclave_library(COLD
  DEPS base_core base_run base_jobs base_net raft_core api_model api_codec api_http api_audit
       api_admission api_rest api_ui api_rpc daemon_store daemon_tables daemon_replica
       daemon_request daemon_members daemon_security daemon_federation daemon_problems daemon_http
       agent_local agent_acl agent_link agent_checks agent_sync agent_dns daemon_dns agent_http
       cli_agent_sockaddr cli_agent_discover cli_agent_config cli_commands cli_offline cli_convert
       cli_wrapper daemon_agentless agent_xds daemon_server api_cloud_object_store fmt::fmt
       Threads::Threads)

# The program, at the top of the build directory.
conclave_program(NAME conclave SOURCES main.cc DEPS cli_agent_process)
conclave_link_cold_libraries_last(conclave)
if(NOT CONCLAVE_SANITIZE)
  # Writes cost about a tenth less CPU than with glibc's allocator, and memory stays smaller.
  target_link_libraries(conclave PRIVATE ${JEMALLOC})
  # The loader searches the libraries in order, and these define three quarters of the symbols. They
  # must follow jemalloc, which replaces malloc and operator new.
  target_link_libraries(conclave PRIVATE ${OPENSSL_CRYPTO_LIBRARY} -lstdc++ -lc)
endif()
set_target_properties(conclave PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}")
