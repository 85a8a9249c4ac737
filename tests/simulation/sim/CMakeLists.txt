add_subdirectory(keyspace)

# The core that can make mistakes (raft/core/mutation.h) is compiled into the program. Its
# definitions win over those of raft_core, which the linker may load for a template instance.
file(GLOB core_sources CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}"
     "${CMAKE_SOURCE_DIR}/raft/core/*.cc")
conclave_test(
  NAME sim
  LABEL sim
  HOT
  SOURCES ${core_sources}
          client.cc convergence.cc disk.cc etcd_clients.cc gate.cc lock_client.cc
          model.cc mutants_test.cc network.cc number_client.cc observer.cc operator.cc
          ports.cc queue_client.cc queues.cc replica.cc replica_write.cc seeds.cc
          faults/forgetting.cc faults/mixed.cc faults/moves.cc faults/sickness.cc
          server.cc sim_test.cc split_test.cc store.cc task_client.cc tasks.cc timers.cc truth.cc
          truth_etcd.cc verification.cc world.cc
          zookeeper/client.cc zookeeper/host.cc zookeeper/model.cc zookeeper/socket.cc
          zookeeper/truth.cc zookeeper/wire.cc zookeeper/witness.cc
          zookeeper/workload.cc
  DEPS base_core raft_core raft_host raft_net daemon_expiry daemon_read daemon_replica daemon_state
       daemon_verification daemon_zookeeper_connection tests_simulation_raft_cluster
       tests_simulation_sim_keyspace fmt::fmt)
target_compile_definitions(sim PRIVATE CONCLAVE_CORE_MUTATIONS)
target_link_options(sim PRIVATE -Wl,--allow-multiple-definition)
# The first tier runs a few of the seeds of sim_seeds.
set_property(TEST sim PROPERTY ENVIRONMENT SIM_SEEDS=4 SIM_MOVES=6 SIM_SICKNESS=3
             SIM_FORGETTING=3
             GTEST_FILTER=*whatever*:*same_seed*:*wherever*:*sick*:*forgets*:Split.*-*Mutants*)
conclave_add_test(NAME sim_regressions LABEL sim TIMEOUT 600 NEEDS sim
  COMMAND $<TARGET_FILE:sim> --gtest_filter=*once_found*:*befalls_all*:*heals*-*Mutants*)
conclave_add_test(NAME sim_seeds LABEL sim TIER 3 SANITIZED TIMEOUT 1800 NEEDS sim
  COMMAND $<TARGET_FILE:sim> --gtest_filter=-*Mutants*)
conclave_add_test(NAME sim_mutants LABEL sim TIER 3 SANITIZED TIMEOUT 600 NEEDS sim
  COMMAND $<TARGET_FILE:sim> --gtest_filter=*Mutants*)
