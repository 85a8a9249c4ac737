#!/usr/bin/env bash
# Two Nomad servers and a client find each other through Conclave and run a job: first on an open
# cluster, then on a secured one with workload identities. About 5 minutes.
#
# Nomad runs as the user nobody, so it leaves the host's cgroups alone. Its only driver is raw_exec,
# and it asks no cloud and no update service.
here=$(dirname "$0")
# shellcheck source=tests/compat/consumers/harness.sh
source "$here/harness.sh"
# That user may not be able to read the repository.
install -m 755 "$(command -v nomad)" "$SCRATCH/nomad"
NOMAD_URL=http://127.0.0.31:4646

server_role='server {
  enabled = true
  bootstrap_expect = 2
  num_schedulers = 1
  heartbeat_grace = "60s"
}'
client_role='client {
  enabled = true
  network_interface = "lo"
  cpu_total_compute = 4000
  disk_free_mb = 10000
  gc_disk_usage_threshold = 100
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,vault"
    "driver.allowlist" = "raw_exec"
  }
}
plugin "raw_exec" {
  config { enabled = true }
}'

start_nomad() {  # name address agent role [more settings for Consul]
  install -d -o nobody "$SCRATCH/$1"
  cat >"$SCRATCH/$1.hcl" <<CONFIG
name = "$1"
data_dir = "$SCRATCH/$1/data"
bind_addr = "$2"
log_level = "debug"
disable_update_check = true
advertise {
  http = "$2"
  rpc = "$2"
  serf = "$2"
}
consul {
  address = "${ADDRESS[$3]}:8500"
  ${5-}
}
$4
CONFIG
  setpriv --reuid nobody --regid nogroup --clear-groups "${CLEAN[@]}" \
    "$SCRATCH/nomad" agent -config "$SCRATCH/$1.hcl" >>"$SCRATCH/$1.log" 2>&1 &
  PID[$1]=$!
}
nomad_command() {
  "${CLEAN[@]}" "NOMAD_ADDR=$NOMAD_URL" "CONSUL_HTTP_ADDR=${ADDRESS[c1]}:8500" \
    "CONSUL_HTTP_TOKEN=$TOKEN" nomad "$@"
}
ask_nomad() {  # filter path
  curl -sS -m 20 --noproxy '*' "$NOMAD_URL/v1/$2" | jq -rc "$1"
}

run_job() {  # version consul-block
  sed "s/@VERSION@/$1/; s/@CONSUL@/$2/" "$here/nomad_job.hcl" >"$SCRATCH/web.nomad"
  nomad_command job run -detach "$SCRATCH/web.nomad" >"$SCRATCH/run.log" 2>&1 ||
    cat "$SCRATCH/run.log"
}
port() { query '.[0].Service.Port' 'health/service/web?passing&tag=live'; }
page() { curl -sS -m 5 --noproxy '*' "http://127.0.0.1:$(port)/page"; }
instances() {
  query '[.[].Service | "\(.Meta.version) \(.Tags[0])"] | sort | join(", ")' \
    'health/service/web?passing'
}
srv() { dig +short "@${ADDRESS[c2]}" -p 8600 live.web.service.consul SRV | cut -d' ' -f2,3; }
syncs() { grep -c 'sync complete' "$SCRATCH/w.log"; }
logins() { query '[.[] | select(.AuthMethod)] | length' acl/tokens; }
template_shows() {  # what color seconds
  api kv/shop/color -X PUT -d "$2" >/dev/null
  expect "$1" "$2 - color 127.0.0.90:5432 [dc1] 4" "$3" page
}

life_of_a_job() {  # [consul-block]
  api kv/shop/color -X PUT -d blue >/dev/null
  run_job 1 "${1-}"
  if ! expect "the service passes" "1 live" 45 instances; then
    ask_nomad '.[0].TaskStates.web.Events[-2:][].DisplayMessage' job/web/allocations
    nomad_command job stop -detach -purge web >/dev/null
    return
  fi
  expect "TCP and script checks pass" '["passing","passing"]' 60 \
    query '[.[].Status]' health/checks/web-admin
  expect "the deployment succeeds" successful 60 ask_nomad .Status job/web/deployment
  expect "weights and tagged addresses" '[5,"127.0.0.80"]' 0 \
    query '.[0].Service | [.Weights.Passing, .TaggedAddresses.public.Address]' health/service/web
  expect "DNS" "5 $(port)" 10 srv
  template_shows "the template" blue 10
  template_shows "the template follows a key" red 30
  local before
  before=$(syncs)
  sleep 35  # Nomad compares its services with the agent's every 30 s.
  expect "nothing is registered again and again" "$before" 0 syncs

  run_job 2 "${1-}"
  expect "a canary" "1 live, 2 canary" 90 instances
  expect "the canary is healthy" 1 60 ask_nomad .TaskGroups.web.HealthyAllocs job/web/deployment
  nomad_command job promote -detach web >/dev/null
  expect "promoted" "2 live" 90 instances

  local allocation
  allocation=$(ask_nomad '.[] | select(.JobVersion > 0 and .DesiredStatus == "run") | .ID' \
    job/web/allocations)
  rm "$SCRATCH/w/data/alloc/$allocation/web/local/up"
  expect "a failing check restarts the task" 1 90 \
    ask_nomad .TaskStates.web.Restarts "allocation/$allocation"
  expect "and it passes again" "2 live" 90 instances

  stop c2
  start_node c2
  expect "after a restart of the agent" "2 live" 90 instances
  template_shows "the template still follows" green 60
  [[ -z ${1-} ]] || expect "tokens of logins" 3 30 logins

  nomad_command job stop -detach -purge web >/dev/null
  expect "the services of a stopped job are gone" '["consul","db","nomad","nomad-client"]' 60 \
    query keys catalog/services
  [[ -z ${1-} ]] || expect "and its tokens" 0 60 logins
}

start_all_of_nomad() {  # [more settings for Consul]
  start_nomad n1 127.0.0.31 c1 "$server_role" "${1-}"
  # If the second server looks too early, it waits a minute before it looks again.
  expect "Nomad registers" 3 60 query length catalog/service/nomad
  start_nomad n2 127.0.0.32 s1 "$server_role" "${1-}"
  expect "Nomad's servers find each other" 2 120 ask_nomad length status/peers || exit 1
  start_nomad w 127.0.0.33 c2 "$client_role" "${1-}"
  expect "Nomad's client finds them" ready 120 ask_nomad '.[0].Status' nodes || exit 1
  expect "Nomad's own services pass" 6 60 query length 'health/service/nomad?passing'
  expect "and that of its client" 1 60 query length 'health/service/nomad-client?passing'
  expect "the fingerprint" "dc1 c2" 60 \
    ask_nomad '.Attributes | "\(.["consul.datacenter"]) \(.["unique.consul.name"])"' \
    "node/$(ask_nomad '.[0].ID' nodes)"
  expect "Nomad understands the addresses of DNS" 0 0 \
    grep -c 'could not parse Consul addresses' "$SCRATCH/w.log"
}

identity() { printf '%s_identity {\n aud = ["consul.io"]\n ttl = "1h"\n}\n' "$1"; }

echo "== open"
for name in s1 c1 c2; do start_node $name; done
expect "three nodes" 3 90 query length catalog/nodes || exit 1
api catalog/register -X PUT >/dev/null \
  -d '{"Node": "db1", "Address": "127.0.0.90", "Service": {"Service": "db", "Port": 5432}}'
start_all_of_nomad
life_of_a_job

echo "== secured, with workload identities"
# Without a token it could not deregister its services later.
for name in w n1 n2; do stop $name; done
succeeds "cluster secure" conclave cluster secure -yes -token-sink-file "$SCRATCH/token"
TOKEN=$(cat "$SCRATCH/token")
succeeds "a policy for Nomad" conclave acl policy create -name nomad -rules '
  agent_prefix "" { policy = "read" }
  node_prefix "" { policy = "write" }
  service_prefix "" { policy = "write" }'
nomad_token=$(query .SecretID acl/token -X PUT -d '{"Policies": [{"Name": "nomad"}]}')
start_all_of_nomad "token = \"$nomad_token\"
$(identity service)
$(identity task)"
for round in first second; do
  succeeds "nomad setup consul, the $round time" \
    nomad_command setup consul -y -jwks-url "$NOMAD_URL/.well-known/jwks.json"
done
life_of_a_job 'consul {}'
succeeds "nomad setup consul -destroy" nomad_command setup consul -y -destroy

echo "== Nomad's warnings and errors"
grep -hE '\[(WARN|ERROR)\]' "$SCRATCH"/{w,n1,n2}.log | grep -iE 'consul|template|view|check' |
  cut -c30-330 | sort | uniq -c | sort -rn | head -n 20
[[ ${#FAILED[@]} -eq 0 ]]
