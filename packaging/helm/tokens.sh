# shellcheck shell=sh
# The script of templates/tokens.yaml. It can run any number of times, and prints no secret.

policy() {  # name rules
  if conclave acl policy read -name "$1" >/dev/null 2>&1; then verb=update; else verb=create; fi
  conclave acl policy "$verb" -name "$1" -rules "$2" >/dev/null
}

token() {  # policy secret
  if CONSUL_HTTP_TOKEN=$2 conclave acl token read -self >/dev/null 2>&1; then return; fi
  conclave acl token create -policy-name "$1" -description "$1" -secret "$2" >/dev/null
}

until conclave acl policy list >/dev/null; do sleep 2; done

policy chart-agent 'node_prefix "" { policy = "write" } service_prefix "" { policy = "read" }'
token chart-agent "$AGENT_TOKEN"
policy chart-metrics 'agent_prefix "" { policy = "read" }'
token chart-metrics "$METRICS_TOKEN"

rules='# anonymousDiscovery is off'
if [ "$ANONYMOUS_DISCOVERY" = true ]; then
  rules='node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }'
fi
policy chart-anonymous "$rules"
conclave acl token update -accessor-id 00000000-0000-0000-0000-000000000002 \
  -append-policy-name chart-anonymous >/dev/null
echo "The tokens exist."
