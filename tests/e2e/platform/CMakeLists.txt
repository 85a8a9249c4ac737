# What surrounds an agent: clouds, DNS, syslog, statsd, a container. The tests replace files such as
# /etc/resolv.conf in a mount namespace, and can reach nothing but loopback.
conclave_process_test(NAME platform_addresses SCRIPT addresses_test.py ISOLATED)
conclave_process_test(NAME platform_archive SCRIPT archive_test.py ISOLATED NEEDS launcher)
conclave_process_test(NAME platform_cloud_join SCRIPT cloud_join_test.py ISOLATED)
conclave_process_test(NAME platform_container SCRIPT container_test.py ISOLATED)
conclave_process_test(NAME platform_convert SCRIPT convert_test.py ISOLATED)
conclave_process_test(NAME platform_validate SCRIPT validate_test.py ISOLATED)
# This target is built only for warnings and lint. The test compiles its own copy, without
# sanitizers.
add_library(hung_calls OBJECT hung_calls.cc)
target_compile_options(hung_calls PRIVATE ${CONCLAVE_WARNINGS})
conclave_process_test(NAME platform_hangs SCRIPT hangs_test.py ISOLATED NEEDS hung_calls)
conclave_process_test(NAME platform_hung_state SCRIPT hung_state_test.py)
conclave_process_test(NAME platform_ipv6_only SCRIPT ipv6_only_test.py OWN_NETWORK)
conclave_process_test(NAME platform_outputs SCRIPT outputs_test.py ISOLATED)
conclave_process_test(NAME platform_own_name SCRIPT own_name_test.py)
conclave_process_test(NAME platform_secured_banner SCRIPT secured_banner_test.py OWN_NETWORK)
