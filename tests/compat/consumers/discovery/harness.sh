# shellcheck shell=bash
# shellcheck disable=SC2034  # The tests use these variables.
# Three servers without agents, behind HAProxy on 127.0.0.1. HAProxy gives each HTTP request, and
# each connection to the gRPC port, to the next server.

HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=tests/compat/consumers/harness.sh
source "$HERE/../harness.sh"
# shellcheck source=tests/compat/consumers/servers.sh
source "$HERE/../servers.sh"

PACKAGES=$HERE/../../../../build/consumers/packages
SERVER_FLAGS=(-hcl 'agentless { services = true }')
# The tests have no agents, so `api` and `conclave` ask a server.
ADDRESS[c2]=${ADDRESS[s1]}
# Set by secure_cluster: the CA of the servers, and a token that may register the service and find
# its instances.
CLUSTER_CA=
SERVICE_TOKEN=
MANUAL=$HERE/../../../../docs/use/discover.md
JAVA_OPTIONS=(-Xmx200m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData)
SPRING=(-cp "$SCRATCH/classes:$PACKAGES/spring-cloud/*" SpringOrders
  --spring.application.name=orders)
# The process PID[NAME.calls] writes a line for each call of a client to the file NAME.calls: the
# backend's answer, or an error.
CLIENTS=()

# Prints the code in the second column of the manual's table of clients, one item on each line.
needs() {  # client
  grep -F "| $1 |" "$MANUAL" | cut -d'|' -f3 | awk -F'`' '{ for (i = 2; i < NF; i += 2) print $i }'
}

start() {  # name command...
  "${CLEAN[@]}" "${@:2}" >>"$SCRATCH/$1.log" 2>&1 &
  PID[$1]=$!
}

compile() {  # package class
  succeeds "$2 compiles" javac "${JAVA_OPTIONS[@]/#/-J}" -proc:none -d "$SCRATCH/classes" \
    -cp "$PACKAGES/$1/*" "$HERE/$2.java" || exit 1
}

not_reached() {  # answers...
  local client answer latest
  for client in "${CLIENTS[@]}"; do
    latest=$(tail -n 40 "$SCRATCH/$client.calls")
    for answer in "$@"; do
      [[ $latest == *"$answer"* ]] || { echo "$client: ${latest##*$'\n'}"; break; }
    done
  done
}
all_reach() { expect "every client reaches $*" "" 300 not_reached "$@" || exit 1; }  # answers...

has_more_lines() { [[ $(wc -l <"$1") -gt $2 ]] && echo yes; }  # file lines

# Stops the clients, after enough further calls to show an address that one has kept too long.
no_call_failed() {
  local client calls
  for client in "${CLIENTS[@]}"; do
    calls=$SCRATCH/$client.calls
    expect "$client still calls" yes 60 has_more_lines "$calls" $(($(wc -l <"$calls") + 10))
    stop "$client.calls" KILL
    same "$client: none of $(wc -l <"$calls") calls failed" "" \
      "$(grep -vxE 'web[0-9]-(old|new)' "$calls" | sort | uniq -c)"
  done
}

backends() {  # port options
  local name
  for name in "${SERVERS[@]}"; do echo "  server $name ${ADDRESS[$name]}:$1 $2"; done
}
servers_in_balancer() {
  curl -s -m 5 --noproxy '*' 'http://127.0.0.1:8404/;csv' | grep -cE '^[a-z]+,s[0-9],.*,UP,'
}
balancer_has_all() { expect "HAProxy uses all three servers" 9 60 servers_in_balancer || exit 1; }

# On a secured cluster, HAProxy terminates HTTPS with balancer.pem and connects to the servers'
# HTTPS port. It passes the TLS of the gRPC port through.
start_balancer() {
  local http=8500 front='' back=''
  if [[ -n $CLUSTER_CA ]]; then
    http=8501 front="ssl crt $SCRATCH/balancer.pem" back="ssl ca-file $CLUSTER_CA"
  fi
  cat >"$SCRATCH/haproxy.cfg" <<CONFIG
global
  log stdout format raw local0
  maxconn 200
defaults
  log global
  balance roundrobin
  option httpchk GET /v1/agent/ready
  option redispatch 1
  timeout connect 5s
  timeout check 5s
  timeout client 10m
  timeout server 10m
  default-server check inter 500ms
listen http
  mode http
  log-format "%s %ST %HM %HP"
  bind 127.0.0.1:$http $front
$(backends "$http" "$back")
listen grpc
  bind 127.0.0.1:8502
$(backends 8502 "port 8500")
listen grpctls
  bind 127.0.0.1:8503
$(backends 8503 "port 8500")
frontend stats
  mode http
  no log
  bind 127.0.0.1:8404
  stats uri /
CONFIG
  haproxy -db -f "$SCRATCH/haproxy.cfg" >"$SCRATCH/haproxy.log" 2>&1 &
  PID[haproxy]=$!
  balancer_has_all
}

# Prints the servers that answered requests to this path with 200.
servers_that_answered() {  # path
  grep -E "^s[0-9] 200 [A-Z]+ $1" "$SCRATCH/haproxy.log" | cut -d' ' -f1 | sort -u | xargs
}

secure_cluster() {  # service
  stop haproxy
  succeeds "cluster secure" conclave cluster secure -yes -hide-services \
    -token-sink-file "$SCRATCH/token" || exit 1
  TOKEN=$(cat "$SCRATCH/token")
  CLUSTER_CA=$SCRATCH/s1/security/authorities.pem
  SERVICE_TOKEN=$(query .SecretID acl/token -X PUT \
    -d "{\"ServiceIdentities\": [{\"ServiceName\": \"$1\"}]}")
  succeeds "a certificate for HAProxy" openssl req -x509 -newkey rsa:2048 -nodes -days 1 \
    -subj /CN=balancer -addext subjectAltName=IP:127.0.0.1 -out "$SCRATCH/balancer.pem" \
    -keyout "$SCRATCH/balancer.pem.key" || exit 1
  start_balancer
}

make_trust_store() {  # certificate
  succeeds "a trust store" keytool -importcert -noprompt -file "$1" \
    -keystore "$SCRATCH/trust.p12" -storepass changeit || exit 1
}

restart_server() {  # name [command to run while it is down]
  stop "$1"
  "${@:2}"
  start_server "$1"
  succeeds "$1 is restarted" conclave operator wait-healthy -timeout 2m \
    -http-addr "${ADDRESS[$1]}:8500" || exit 1
  balancer_has_all
}

# Prints the servers with the leader first, so that at least one restart needs a new leader.
restart_order() { { leader; printf '%s\n' "${SERVERS[@]}"; } | awk '!seen[$0]++'; }

# The last line of a test.
conclude() {
  same "no program reported a fault of memory" "" \
    "$(grep -hE 'ERROR: AddressSanitizer|runtime error:' "$SCRATCH"/*.log)"
  [[ ${#FAILED[@]} -eq 0 ]]
}
