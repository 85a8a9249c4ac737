conclave_library(COLD
  DEPS base_core base_run base_jobs api_model api_rpc daemon_store daemon_quota daemon_snapshot
       daemon_replica daemon_members api_codec api_rest daemon_http daemon_subsystem fmt::fmt)
