conclave_test(NAME unit_daemon_expiry LABEL unit
  SOURCES timers_test.cc forward_test.cc leases_test.cc deadline_timer_test.cc
  DEPS daemon_expiry daemon_store)
