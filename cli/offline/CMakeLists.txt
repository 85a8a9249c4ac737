conclave_library(COLD
  DEPS base_core base_run raft_core raft_wal api_formats_archive api_codec api_model daemon_command
       daemon_consul_snapshot daemon_replica daemon_snapshot daemon_state daemon_store daemon_tables
       api_cloud_object_store api_formats_msgpack daemon_backup cli_commands
       api_formats_etcd
       api_zookeeper base_net daemon_federation daemon_members daemon_security daemon_etcd_snapshot
       api_acl api_rpc daemon_request fmt::fmt
       PkgConfig::RE2)
# No code refers to a DeclaredCommand, so the linker would not take its object from the archive.
set_property(TARGET cli_offline APPEND PROPERTY
             INTERFACE_LINK_LIBRARIES $<TARGET_OBJECTS:cli_offline>)
