conclave_test(
  NAME unit_base_run
  LABEL unit
  SOURCES
    alarm_test.cc file_test.cc log_test.cc loop_test.cc metrics_test.cc process_test.cc
    random_test.cc run_apart_test.cc run_together_test.cc seal_test.cc waiter_test.cc
    watchdog_test.cc log_file_test.cc metrics_statsd_test.cc lru_cache_test.cc metric_output_test.cc
    calendar_test.cc detached_call_test.cc fair_queue_test.cc scheduler_test.cc
    memory_budget_test.cc pool_test.cc stall_meter_test.cc resource_limits_test.cc
    clock_readings_test.cc
  DEPS base_run)
