conclave_library(
  DEPS base_core base_run base_jobs api_model api_codec agent_rules agent_local agent_acl
       agent_link)
