conclave_library(COLD
  DEPS base_core base_run base_jobs api_model api_rpc daemon_replica api_codec api_rest daemon_http
       daemon_subsystem)
