# Differences between the command lines of Consul 1.12.5 and of Conclave that are known and stay, in
# the form of accepted-differences.yaml.

- what: stderr
  theirs: "*Usage: consul *"
  class: b
  reason: help has its own words
- request: acl token list -nothing
  what: stderr
  class: b
  reason: names the flag that was meant, and then points to the help
- request: acl token list -http-addr=*
  what: stderr
  class: b
  reason: another library's words
- request: event -name x
  what: stderr
  ours: "Error firing event: Unexpected response code: 403 (Permission denied)*"
  class: b
  reason: needs no agent:read, so the event itself is denied
- text: "token with AccessorID '00000000-0000-0000-0000-000000000002' (lacks permission '[^']*'( on \"[^\"]*\")?)"
  instead: "anonymous token \\1. The anonymous token is used implicitly when a request does not specify a token."
  class: c
  reason: later versions say what is missing
- text: "(?m)^Legacy:           false\n"
  instead: ""
  class: c
  reason: later versions leave the line out
- text: ",\n        \"Legacy\": false"
  instead: ""
  class: c
  reason: later versions leave the member out
- request: acl bootstrap -format=xml
  what: stderr
  class: c
  reason: refused before the token is made, which nobody would see otherwise
- request: "acl token update -id <t_id> *"
  what: stdout
  class: c
  reason: what no flag names stays, as in later versions; a new description took away all policies
- request: "acl token create -policy-id zzzz"
  what: stderr
  class: c
  reason: without a gap in the sentence
- request: "*"
  what: stderr
  theirs: "*open *: no such file or directory*"
  ours: "*no*"
  class: b
  reason: names the file too
- request: acl translate-rules *
  what: stdout
  class: c
  reason: keeps comments and lines as they are
- request: acl translate-rules *
  class: c
  reason: rules that are cut off are refused, instead of becoming nothing silently
- request: acl auth-method create *
  what: stderr
  theirs: "*Type should be one of: *"
  class: b
  reason: names the types that there are
- request: acl templated-policy list
  class: c
  reason: came with a later version
- request: acl bootstrap
  what: stderr
  theirs: "*Invalid bootstrap reset index*"
  class: c
  reason: one text for a missing and a wrong index, with the number to write
- request: acl token delete -id <second>
  class: c
  reason: Consul says that it deleted a token named by its secret, and did not
- request: acl policy delete -name global-management
  what: stderr
  class: c
  reason: says why
- request: kv get a
  what: stderr
  theirs: "*agent-recovery:n1*"
  class: c
  reason: a token that is also the agent's recovery token keeps its own rights
- request: acl policy list*
  what: stdout
  ours: "*builtin/global-read-only*"
  class: c
  reason: later versions have this policy, too
- request: members
  what: stderr
  ours: "Note: no token was given*"
  class: c
  reason: says that permissions hide the result
- request: catalog nodes
  what: stderr
  ours: "Note: there are results*No nodes match the given query*"
  class: c
  reason: says that permissions hide the result
