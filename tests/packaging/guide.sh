#!/usr/bin/env bash
# docs/start/cluster.md and the guides in docs/use that continue it, as printed, on four hosts under
# systemd. The first server is wiped and joins again. Then the everyday load: the guide's
# Prometheus discovers 1,000 services on the host where a command runs under each wrapper, the
# servers restart one by one, and two of them stop while a second cluster is scraped too. Last, the
# cluster is rebuilt: from the survivor, and then from its backups on a wiped host.
source "$(dirname "$0")/main_job.sh"
source tests/packaging/hosts.sh

GUIDE=${CONCLAVE_GUIDE:-docs/start/cluster.md}
SERVICES=1000

prometheus_says() {  # filter query
  curl -sS -m 20 --noproxy '*' -G --data-urlencode "query=$2" http://10.0.0.1:9090/api/v1/query |
    jq -rc ".data.result | $1"
}
value_of() { prometheus_says '.[0].value[1]' "$1"; }

expect_first_scrape() { expect "four nodes are scraped" 4 90 value_of 'sum(up{job="conclave"})'; }

# The hosts have what an installer leaves: systemd, D-Bus, and SSH between them.
boot_four_hosts() {
  inside apt-get install -y -qq systemd-sysv dbus openssh-server >/dev/null 2>&1
  # shellcheck disable=SC2016  # The inner shell expands it.
  inside sh -c 'ssh-keygen -q -t ed25519 -N "" -f /root/.ssh/id_ed25519
    cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
    echo "10.0.0.* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/root/.ssh/known_hosts'
  boot_hosts 1 2 3 4
}

join_token() { sed -n 's/^  echo \(.*\) | conclave cluster join.*/\1/p' "$SCRATCH/output"; }

run_commands() {  # host commands
  echo "$2" >>"$SCRATCH/commands"
  on "$1" env HOME=/root bash -ec "set -o pipefail; cd /build/packages; $2" |
    tee -a "$SCRATCH/output"
  return "${PIPESTATUS[0]}"
}

# The reader replaces TOKEN with the one that `cluster init` has printed.
run_block() {  # file host
  touch "$SCRATCH/output"
  succeeds "host$2: $(tail -1 "$1" | cut -c1-70)" \
    run_commands "$2" "$(sed "1d; s|^echo TOKEN |echo $(join_token) |" "$1")"
}

# Runs the blocks on the hosts in their first line. An unknown first line is a failure.
run_guide() {  # language file...
  local block n
  rm -f "$SCRATCH"/block*
  awk -v to="$SCRATCH/block" -v language="$1" '
    $0 == "```" language { file = sprintf("%s%02d", to, ++n); next }
    /^```$/ { file = "" } file { print >file }' "${@:2}"
  for block in "$SCRATCH"/block*; do
    case $(head -1 "$block") in
      '# On 10.0.0.'[1-4]*)
        for n in 1 2 3 4; do
          if [[ $(head -1 "$block") == *10.0.0.$n* ]]; then run_block "$block" $n || return; fi
        done
        ;;
      '# On a host with dnsmasq')
        on 3 sh -c 'systemctl disable --now systemd-resolved && rm /etc/resolv.conf &&
          echo "nameserver 127.0.0.1" >/etc/resolv.conf && apt-get install -y dnsmasq' &>/dev/null
        run_block "$block" 3 || return
        ;;
      *) same "a block says where it runs" "# On ..." "$(head -1 "$block")" || return ;;
    esac
  done
}

changed() { "$@" -format json | jq .Changed; }

check_setup() {
  local n
  same "commands for three servers" 6 "$(sed '/^conclave doctor/,$d' "$SCRATCH/commands" | wc -l)"
  succeeds "init has printed the guide's command" \
    grep -F "$(grep -m1 'cluster join' "$SCRATCH/commands")" "$SCRATCH/output"
  succeeds "the script has run under its lock" grep -x 'one host at a time' "$SCRATCH/output"
  same "a backup exists" true "$(manage 2 backup status -format json | jq '.Last.Bytes > 0')"
  same "init again" false "$(changed manage 1 cluster init -metrics)"
  same "join again" false "$(join_token | changed manage 2 cluster join -server -metrics)"
  same "an agent's join again" false "$(join_token | changed manage 4 cluster join)"
  for n in 1 2 3 4; do
    same "host$n: cluster.hcl" "root:conclave 640" \
      "$(on $n stat -c '%U:%G %a' /etc/conclave/cluster.hcl)"
    same "host$n: root's files in the data" "" "$(on $n find /var/lib/conclave ! -user conclave)"
    same "host$n: the web interface" 200 "$(HOST=host$n http ../ui/ -o /dev/null -w '%{http_code}')"
  done
  succeeds "another user may not write" \
    fails_with 403 on 1 setpriv --reuid nobody conclave kv put a 1
  expect_first_scrape
}

join_anew() { manage 2 cluster join-token -server | manage 1 cluster join -server; }

replace_first_server() {
  on 1 sh -c 'systemctl stop conclave-server && rm -r /var/lib/conclave'
  succeeds "a wiped server does not start" fails_with failed on 1 systemctl start conclave-server
  succeeds "init refuses it" fails_with 'cluster join' manage 1 cluster init
  succeeds "the others have a leader" manage 2 kv put a 1
  succeeds "it joins again" join_anew
}

# An answer has three of the instances, in random order.
addresses_of_web() {
  for _ in 1 2 3 4; do on "$1" getent ahostsv4 web.service.consul; done |
    cut -d' ' -f1 | sort -u | xargs
}
reports() { for n in 1 2 3; do on $n journalctl -u report -o cat; done | grep '^report for 2'; }

check_result_of_guide() {
  local n
  same "one cluster" 3 "$(manage 1 operator raft list-peers | grep -c true)"
  same "a key without a token" 403 "$(HOST=host2 http kv/a -o /dev/null -w '%{http_code}')"
  for n in 1 2 3; do
    expect "web.service.consul on host$n" "$(echo 10.0.0.{1..4})" 60 addresses_of_web $n
  done
  same "the metrics port has no API" 404 \
    "$(curl -s --noproxy '*' -o /dev/null -w '%{http_code}' http://10.0.0.2:9107/v1/catalog/nodes)"
  expect_first_scrape
}

# tests/docs/examples follows the rest of that guide, with Podman and without systemd.
check_socket_for_containers() {
  sed '/^## Register/q' docs/use/containers.md >"$SCRATCH/socket.md"
  run_guide bash "$SCRATCH/socket.md" || return
  succeeds "any user reaches the socket for containers" on 4 setpriv --reuid nobody \
    conclave members -http-addr unix:///var/lib/conclave-api/http.sock
}

declare -A WRAPPERS=(
  [lock]='lock -child-exit-code held/lock'
  [semaphore]='lock -child-exit-code -n=2 held/semaphore'
  [fair]='lock -fair held/fair'
  [elect]='elect held/elect'
  [once]='once -per 24h held/once'
  [limit]='limit held/limit'
  [queue]='queue take held/queue'
)

# Each command notes its start, waits for /run/finish, and notes its end; its wrapper's output and
# exit code go to the same file.
start_wrappers() {
  local name
  manage 1 queue put held/queue task >/dev/null
  for name in "${!WRAPPERS[@]}"; do
    on 1 systemd-run --quiet --unit "held-$name" sh -c "
      exec >/run/held-$name 2>/run/held-$name.errors
      conclave ${WRAPPERS[$name]} -- sh -c 'echo started
        until [ -e /run/finish ]; do sleep 1; done; echo finished'
      echo \"exit \$\$?\""
  done
}
story_of() { on 1 cat "/run/held-$1" | xargs; }
expect_of_wrappers() {  # when story seconds
  local name
  for name in "${!WRAPPERS[@]}"; do
    expect "$name: $1" "$2" "$3" story_of "$name" || on 1 tail -n 3 "/run/held-$name.errors"
  done
}

# The instances are on an external node, where nothing listens.
register_services() {
  local first token
  token=$(HOST=host1 admin_token)
  HOST=host2 http catalog/register -f -o /dev/null -X PUT -H "X-Consul-Token: $token" \
    -d '{"Node": "external", "Address": "10.0.0.9"}' || return
  for ((first = 0; first < SERVICES; first += 50)); do
    jq -n --argjson first $first '[range($first; $first + 50) | {Service: {Verb: "set",
      Node: "external", Service: {ID: "s\(.)", Service: "s\(.)", Tags: ["metrics"], Port: 9}}}]' |
      HOST=host2 http txn -f -o /dev/null -X PUT -H "X-Consul-Token: $token" -d @- || return
  done
}

start_second_cluster() {
  "${CLEAN[@]}" "$CONCLAVE_BINARY" agent -server -bootstrap -datacenter dc2 -node other \
    -bind 10.0.0.9 -data-dir "$SCRATCH/other" \
    -hcl 'ports { metrics = 9107 } addresses { metrics = "10.0.0.9" }' &>"$SCRATCH/s9.log" &
  PID["other"]=$!
  on 1 sed -i '/job_name: conclave/a\    static_configs: [{targets: ["10.0.0.9:9107"]}]' \
    /etc/prometheus/prometheus.yml
  on 1 systemctl reload prometheus
}

everyday_load() {
  local n id
  start_second_cluster
  start_wrappers
  expect_of_wrappers "runs" started 60
  succeeds "$SERVICES services are registered" register_services
  expect "Prometheus discovers them" $SERVICES 240 value_of 'count(up{job=~"s[0-9]+"})'
  same "a new client is served" "Success! Data written to: a" "$(manage 1 kv put a 1 2>&1)"
  succeeds "a reload works beside it" on 1 systemctl reload conclave-server
  expect_of_wrappers "runs beside Prometheus" started 0

  for n in 1 2 3; do
    succeeds "host$n restarts" on $n systemctl restart conclave-server
    succeeds "the cluster is healthy again" manage 1 operator wait-healthy -timeout 2m
  done
  # Longer than any lease of the wrappers, so that one that was lost would show.
  sleep 35
  on 1 touch /run/finish
  expect_of_wrappers "has survived" "started finished exit 0" 30

  succeeds "the timer has run the job again" test "$(reports | wc -l)" -ge 2
  same "periods in which it ran twice" "" "$(reports | sort | uniq -d)"

  expect "two clusters are scraped" 2 60 value_of \
    'count(count by (cluster_id) (conclave_node_info))'
  id=$(prometheus_says '.[0].metric.cluster_id' 'conclave_node_info{dc="dc1"}')
  expect "no page while both are healthy" '[]' 90 prometheus_says . 'ALERTS{severity="page"}'
  on 2 systemctl stop conclave-server
  on 3 systemctl stop conclave-server
  expect "ConclaveNoLeader fires for this cluster alone" "[\"dc1 $id\"]" 180 prometheus_says \
    'map("\(.metric.dc) \(.metric.cluster_id)")' \
    'ALERTS{alertname="ConclaveNoLeader", alertstate="firing"}'
  same "pages for the other cluster" '[]' "$(prometheus_says . 'ALERTS{severity="page", dc="dc2"}')"
  same "its leader is scraped" 1 "$(value_of 'consul_server_isLeader{instance="10.0.0.9:9107"}')"
}

wipe() {  # number
  on "$1" sh -c 'systemctl stop conclave-server &&
    rm -rf /var/lib/conclave /etc/conclave/cluster.hcl'
}
rebuild_on() {  # number flags...
  manage "$1" operator rebuild -yes "${@:2}" | tee "$SCRATCH/output"
  return "${PIPESTATUS[0]}"
}
join_rebuilt() { wipe "$1" && join_token | manage "$1" cluster join -server; }

check_rebuilt() {  # number
  same "its unit runs" active "$(on "$1" systemctl is-active conclave-server)"
  same "root's files" "" "$(on "$1" find /var/lib/conclave ! -user conclave)"
  same "it has the data" 1 "$(manage "$1" kv get a)"
  succeeds "it makes backups" manage "$1" backup now
}

rebuild_from_survivor() {
  on 1 systemctl stop prometheus conclave-server
  succeeds "the survivor is rebuilt" rebuild_on 1 || return
  check_rebuilt 1
}

rebuild_from_backups() {
  local source=(-from /srv/backups/conclave -seal-key /srv/lib/conclave/seal.key)
  on 1 systemctl stop conclave-server
  on 1 tar -C /var -c backups/conclave lib/conclave/seal.key | on 2 tar -C /srv -x
  wipe 2
  on 2 rm -rf /var/backups/conclave
  succeeds "the drill" manage 2 operator rebuild -drill "${source[@]}"
  succeeds "a wiped host is rebuilt from the backups" rebuild_on 2 "${source[@]}" || return
  check_rebuilt 2
  succeeds "another server joins with the printed token" join_rebuilt 3
}

boot_four_hosts
# The sh blocks of docs/use need no hosts: tests/docs/manual runs them.
run_guide sh "$GUIDE" && check_setup && check_socket_for_containers && replace_first_server &&
  run_guide bash docs/use/{register,cron,discover}.md && check_result_of_guide && everyday_load &&
  rebuild_from_survivor && rebuild_from_backups
show_logs
passed
