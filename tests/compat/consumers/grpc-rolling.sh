#!/usr/bin/env bash
# A gRPC client calls xds:///web without retries, while its three backends under `conclave run` and
# the three servers are restarted one by one behind HAProxy. First on an open cluster, then with
# tokens and TLS.
# shellcheck source=tests/compat/consumers/discovery/harness.sh
source "$(dirname "$0")/discovery/harness.sh"

SERVER_FLAGS+=(-hcl 'ports { grpc = 8502, grpc_tls = 8503 }')
PEER=("$PACKAGES/grpcio/bin/python" "$HERE/grpc_peer.py")
CALLS=$SCRATCH/calls
RUN_FLAGS=(-http-addr 127.0.0.1:8500)
BOOTSTRAP_FLAGS=(-grpc-addr 127.0.0.1:8502)

# It has no -address, so the wrapper must find one.
start_backend() {  # number version
  "${CLEAN[@]}" "CONSUL_HTTP_TOKEN=$SERVICE_TOKEN" "$CONCLAVE_BINARY" run "${RUN_FLAGS[@]}" \
    -service web -port "900$1" -check-grpc -drain 5s -- "${PEER[@]}" serve "900$1" "web$1-$2" \
    >>"$SCRATCH/web$1.log" 2>&1 &
  PID[web$1]=$!
}
answering() { tail -n 30 "$CALLS" | sort -u | xargs; }
has_answered() { grep -qx "$1" "$CALLS" && echo yes; }  # name
replace_backend() {  # number version
  stop "web$1"
  start_backend "$1" "$2"
  expect "web$1 is restarted and gets calls" yes 90 has_answered "web$1-$2"
}

rolling_restart() {
  local number name
  for number in 1 2 3; do start_backend "$number" old; done
  expect "three backends are passing" 3 90 query length 'health/service/web?passing' || exit 1
  "${CLEAN[@]}" "CONSUL_HTTP_TOKEN=$SERVICE_TOKEN" "$CONCLAVE_BINARY" xds bootstrap -for grpc \
    "${BOOTSTRAP_FLAGS[@]}" >"$SCRATCH/bootstrap.json"
  same "xds bootstrap" 0 $? || exit 1
  "${CLEAN[@]}" "GRPC_XDS_BOOTSTRAP=$SCRATCH/bootstrap.json" "${PEER[@]}" call xds:///web \
    >"$CALLS" 2>>"$SCRATCH/client.log" &
  PID[client]=$!
  expect "the client calls all three" "web1-old web2-old web3-old" 90 answering || exit 1

  # Each backend is replaced while a server is down, so the client must have found another server.
  number=0
  for name in $(restart_order); do
    restart_server "$name" replace_backend $((++number)) new
  done
  expect "the client calls all three" "web1-new web2-new web3-new" 90 answering
  stop client
  same "none of $(wc -l <"$CALLS") calls failed" "" "$(grep FAILED "$CALLS" | sort | uniq -c)"
  same "every server took heartbeats" "s1 s2 s3" "$(servers_that_answered /v1/agent/check/update/)"

  kill "${PID[web1]}" "${PID[web2]}" "${PID[web3]}"
  for number in 1 2 3; do
    wait "${PID[web$number]}"
    unset "PID[web$number]"
  done
  same "the wrappers have deregistered" "[]" "$(query . health/service/web)"
}

start_servers 3
start_balancer
rolling_restart

echo "== secured"
secure_cluster web
RUN_FLAGS=(-http-addr https://127.0.0.1:8501 -ca-file "$SCRATCH/balancer.pem")
BOOTSTRAP_FLAGS=(-grpc-addr https://127.0.0.1:8503 -ca-file "$CLUSTER_CA" -include-token)
rolling_restart
conclude
