# shellcheck shell=sh
# The script of templates/tokens.yaml. It can run any number of times, and prints no secret.
# The description of a token marks it as the chart's.

policy() {  # name rules
  if conclave acl policy read -name "$1" >/dev/null 2>&1; then verb=update; else verb=create; fi
  conclave acl policy "$verb" -name "$1" -rules "$2" >/dev/null
}

read_token() { CONSUL_HTTP_TOKEN=$1 conclave acl token read -self -format json; }  # secret

# Prints the accessors of the other tokens with this description. A datacenter with a primary also
# has copies of the primary's tokens, which differ from its own in Local.
replaced() {  # description secret
  current=$(read_token "$2") || return
  tokens=$(conclave acl token list -format json) || return
  echo "$tokens" | jq -r --arg description "$1" --argjson current "$(
    echo "$current" | jq '{AccessorID, Local}')" '.[] | select(.Description == $description
    and .AccessorID != $current.AccessorID and .Local == $current.Local) | .AccessorID'
}

revoke() {  # accessors
  for accessor in $1; do
    conclave acl token delete -accessor-id "$accessor" >/dev/null
    echo "Revoked the replaced token $accessor."
  done
}

token() {  # policy secret
  read_token "$2" >/dev/null 2>&1 || conclave acl token create -policy-name "$1" \
    -description "$1" -secret "$2" -local="$is_local" >/dev/null
  old=$(replaced "$1" "$2")
  revoke "$old"
}

# A server accepts a recovery token that is derived from the management token it was started with.
all_servers_restarted() {
  peers=$(conclave operator raft list-peers) || return
  for address in $(echo "$peers" | awk 'NR > 1 { print $3 }'); do
    CONSUL_HTTP_ADDR="https://${address%:*}:8501" CONSUL_HTTP_TOKEN="recovery-$CONSUL_HTTP_TOKEN" \
      timeout 10 conclave info >/dev/null 2>&1 || return
  done
}

# A leader that was started with a replaced management token would create it again if it were
# deleted. So if such a server may remain, the token stays, and loses its permissions.
revoke_management() {  # accessors
  deadline=$(($(date +%s) + RESTART_WAIT_SECONDS))
  until all_servers_restarted; do
    if [ "$(date +%s)" -ge $deadline ]; then
      policy chart-revoked '# no permissions'
      for accessor in $1; do
        conclave acl token update -accessor-id "$accessor" -policy-name chart-revoked >/dev/null
        echo "Removed the permissions of $accessor. Restart all servers, and upgrade to delete it."
      done
      return
    fi
    sleep 2
  done
  revoke "$1"
}

until conclave acl policy list >/dev/null; do sleep 2; done

management=$(read_token "$CONSUL_HTTP_TOKEN")
is_local=$(echo "$management" | jq '.Local == true')
conclave acl token update -accessor-id "$(echo "$management" | jq -r .AccessorID)" \
  -description chart-management >/dev/null

policy chart-agent 'node_prefix "" { policy = "write" } service_prefix "" { policy = "read" }'
token chart-agent "$AGENT_TOKEN"
policy chart-metrics 'agent_prefix "" { policy = "read" }'
token chart-metrics "$METRICS_TOKEN"

old=$(replaced chart-management "$CONSUL_HTTP_TOKEN")
if [ -n "$old" ]; then revoke_management "$old"; fi
# A snapshot of Consul has such a token too, and its users may need it.
for accessor in $(replaced 'Initial Management Token' "$CONSUL_HTTP_TOKEN"); do
  echo "The management token $accessor is not in the Secret. Delete it if it was replaced."
done

# The configuration sets this only in a new cluster.
conclave operator autopilot set-config -min-quorum="$MIN_QUORUM" >/dev/null

# With a primary, the anonymous token is the primary's.
if [ "$is_local" = false ]; then
  rules='# anonymousDiscovery is off'
  if [ "$ANONYMOUS_DISCOVERY" = true ]; then
    rules='node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }'
  fi
  policy chart-anonymous "$rules"
  conclave acl token update -accessor-id 00000000-0000-0000-0000-000000000002 \
    -append-policy-name chart-anonymous >/dev/null
fi
echo "The tokens exist."
