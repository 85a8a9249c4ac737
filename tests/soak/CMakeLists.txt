# This target is built only for warnings and lint. The soak compiles its own copy, without
# sanitizers.
add_library(faulty_hardware OBJECT testbed/faulty_hardware.cc)
target_compile_options(faulty_hardware PRIVATE ${CONCLAVE_WARNINGS})

conclave_process_test(NAME soak_campaign SCRIPT campaign_test.py LABEL soak)

# Each test first builds the linearizability checker, and then makes namespaces of its own.
conclave_process_test(NAME soak_rules SCRIPT rules_test.py LABEL soak OWN_NETWORK
                      NEEDS faulty_hardware)
# A run keeps up to seven processes busy. If a part of it hangs, it ends by itself with all stacks.
function(conclave_soak_test case)
  conclave_process_test(NAME soak_${case} SCRIPT soak_test.py ARGS -v Soak.test_${case}
                        LABEL soak TIMEOUT 1500 OWN_NETWORK ${ARGN})
endfunction()
conclave_soak_test(single_server)
if(CONCLAVE_SANITIZE)  # With sanitizers, the nodes and their clients need both cores.
  set(cluster_slots SLOTS 20)
endif()
conclave_soak_test(restarts SANITIZED ${cluster_slots})
conclave_soak_test(secured_restore TIER 3 ${cluster_slots})
conclave_soak_test(partitions TIER 3 ${cluster_slots})
conclave_soak_test(mutants TIER 3)
