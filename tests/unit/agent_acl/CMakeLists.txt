conclave_test(
  NAME unit_agent_acl
  LABEL unit
  SOURCES default_token_test.cc grants_test.cc own_tokens_test.cc
  DEPS agent_acl agent_local)
