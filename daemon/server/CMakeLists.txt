conclave_library(
  DEPS base_core base_run base_jobs base_net raft_core raft_wal raft_net raft_host api_model
       api_etcd api_codec api_http api_rest api_rpc api_locks daemon_command daemon_store
       daemon_tables daemon_state daemon_read daemon_snapshot daemon_replica daemon_expiry
       daemon_request daemon_members daemon_security daemon_locks daemon_etcd_service
       daemon_federation daemon_zookeeper_service daemon_zookeeper_server daemon_etcd_server
       daemon_agentless daemon_http daemon_subsystem daemon_problems daemon_backup
       daemon_verification daemon_space daemon_trends daemon_clients agent_acl agent_xds daemon_dns
       agent_http fmt::fmt)
