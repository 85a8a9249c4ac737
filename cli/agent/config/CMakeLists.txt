conclave_library(COLD
  DEPS base_core base_run base_net api_model api_etcd api_codec api_formats_hcl api_audit
       api_admission api_zookeeper api_rest api_cloud_object_store agent_rules agent_acl agent_dns
       cli_agent_sockaddr cli_agent_discover fmt::fmt)
