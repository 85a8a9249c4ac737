#!/usr/bin/env bash
# gRPC for Go, Java, Node and Python call a service without retries, with the settings of
# docs/use/discover.md. Meanwhile its three backends under `conclave run` and the three servers are
# restarted one by one behind HAProxy. First on an open cluster, then with tokens and TLS.
# shellcheck source=tests/compat/consumers/discovery/harness.sh
source "$(dirname "$0")/discovery/harness.sh"

SERVER_FLAGS+=(-hcl 'ports { grpc = 8502, grpc_tls = 8503 }')
PEER=("$PACKAGES/grpcio/bin/python" "$HERE/grpc_peer.py")
CLIENTS=(go java node python)
RUN_FLAGS=(-http-addr 127.0.0.1:8500)
TLS_FLAGS=()

# It has no -address, so the wrapper must find one.
start_backend() {  # number version
  "${CLEAN[@]}" "CONSUL_HTTP_TOKEN=$SERVICE_TOKEN" "$CONCLAVE_BINARY" run "${RUN_FLAGS[@]}" \
    -service web -port "grpc=900$1" -check-grpc -- "${PEER[@]}" serve "900$1" "web$1-$2" \
    >>"$SCRATCH/web$1.log" 2>&1 &
  PID[web$1]=$!
}
replace_backend() {  # number version
  stop "web$1"
  start_backend "$1" "$2"
  all_reach "web$1-$2"
}

bootstrap() {  # file flags...
  "${CLEAN[@]}" "CONSUL_HTTP_TOKEN=$SERVICE_TOKEN" "$CONCLAVE_BINARY" xds bootstrap -for grpc \
    ${SERVICE_TOKEN:+-include-token} "${@:2}" >"$SCRATCH/$1"
  same "xds bootstrap" 0 $? || exit 1
}
start_client() {  # name bootstrap-file command...
  env -C "$SCRATCH" "${CLEAN[@]}" "GRPC_XDS_BOOTSTRAP=$SCRATCH/$2" "${@:3}" >"$SCRATCH/$1.calls" \
    2>>"$SCRATCH/$1.log" &
  PID[$1.calls]=$!
}
start_clients() {
  bootstrap xds.json "${TLS_FLAGS[@]}"
  bootstrap plain.json
  start_client go xds.json grpc-go xds:///web
  start_client java xds.json java "${JAVA_OPTIONS[@]}" -cp "classes:$PACKAGES/grpc-java/*" \
    GrpcClient xds:///web
  start_client node plain.json "NODE_PATH=$PACKAGES/grpc-node/node_modules" node \
    "$HERE/grpc_client.js" xds:///web.service.grpc.port.consul
  start_client python xds.json "${PEER[@]}" call xds:///web
}

# Some settings are code or packages, so the test can only compare them with the manual.
uses() {  # client file
  local code
  code=$(needs "$1")
  succeeds "$1 is set up as in the manual" grep -F -- "${code:-no such row}" "$HERE/$2"
}

rolling_restart() {
  local number name
  for number in 1 2 3; do start_backend "$number" old; done
  expect "three backends are passing" 3 90 query length 'health/service/web?passing' || exit 1
  start_clients
  all_reach web{1,2,3}-old

  # Each backend is replaced while a server is down, so the client must have found another server.
  number=0
  for name in $(restart_order); do
    restart_server "$name" replace_backend $((++number)) new
  done
  all_reach web{1,2,3}-new
  no_call_failed
  same "every server took heartbeats" "s1 s2 s3" "$(servers_that_answered /v1/agent/check/update/)"

  kill "${PID[web1]}" "${PID[web2]}" "${PID[web3]}"
  for number in 1 2 3; do
    wait "${PID[web$number]}"
    unset "PID[web$number]"
  done
  same "the wrappers have deregistered" "[]" "$(query . health/service/web)"
}

uses "gRPC for Go" ../go/grpc/main.go
uses "gRPC for Java" ../zookeeper/install
uses "gRPC for Node" grpc_client.js
compile grpc-java GrpcClient
start_servers 3
start_balancer
rolling_restart

echo "== secured"
secure_cluster web
RUN_FLAGS=(-http-addr https://127.0.0.1:8501 -ca-file "$SCRATCH/balancer.pem")
TLS_FLAGS=(-grpc-addr https://127.0.0.1:8503 -ca-file "$CLUSTER_CA")
make_trust_store "$CLUSTER_CA"
mapfile -t -O ${#JAVA_OPTIONS[@]} JAVA_OPTIONS < <(needs "gRPC for Java, with TLS")
rolling_restart
conclude
