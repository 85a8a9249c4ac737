conclave_library(COLD
  DEPS base_core base_run base_jobs raft_core api_model api_codec api_rpc api_formats_archive
       api_cloud_object_store daemon_command daemon_store daemon_tables daemon_state daemon_snapshot
       daemon_replica daemon_members api_rest daemon_request daemon_federation daemon_http
       daemon_subsystem daemon_problems fmt::fmt)
