#!/usr/bin/env bash
# A Spring Cloud Consul application sends its heartbeats through HAProxy in HTTP mode, and is in
# every lookup while the three servers are restarted one by one. First on an open cluster, then with
# tokens and TLS.
# shellcheck source=tests/compat/consumers/discovery/harness.sh
source "$(dirname "$0")/discovery/harness.sh"

TTL_S=10
LOOKUPS=$SCRATCH/lookups

start_application() {  # properties of spring.cloud.consul...
  local properties=(host=127.0.0.1 discovery.prefer-ip-address=true discovery.ip-address=127.0.0.1
    discovery.query-passing=true discovery.heartbeat.enabled=true
    "discovery.heartbeat.ttl=${TTL_S}s" discovery.heartbeat.interval-ratio=0.2 "$@")
  : >"$LOOKUPS"
  start orders java "${JAVA_OPTIONS[@]}" "-Dlookups=$LOOKUPS" "${SPRING[@]}" \
    --server.address=127.0.0.1 --server.port=8080 "${properties[@]/#/--spring.cloud.consul.}"
}

rolling_restart() {
  local name lookups
  expect "the application finds itself" 1 180 tail -n 1 "$LOOKUPS" ||
    { tail -n 20 "$SCRATCH/orders.log"; exit 1; }
  # Each server stays down for longer than the TTL, so the other two must take the heartbeats.
  for name in $(restart_order); do restart_server "$name" sleep $((TTL_S + 2)); done
  expect "it still looks itself up" yes 30 has_more_lines "$LOOKUPS" "$(wc -l <"$LOOKUPS")"
  # The instance is critical until its first heartbeat.
  lookups=$(sed -n '/^1$/,$p' "$LOOKUPS")
  same "it is in each of $(wc -l <<<"$lookups") lookups, once" "" \
    "$(grep -vx 1 <<<"$lookups" | sort | uniq -c)"
  same "every server took heartbeats" "s1 s2 s3" "$(servers_that_answered /v1/agent/check/pass/)"
  same "no heartbeat got 404" 0 "$(grep -c ' 404 PUT /v1/agent/check/' "$SCRATCH/haproxy.log")"
}

compile spring-cloud SpringOrders
start_servers 3
start_balancer
start_application port=8500
rolling_restart
stop orders
expect "it deregisters when it stops" "[]" 10 query . health/service/orders

echo "== secured"
secure_cluster orders
make_trust_store "$SCRATCH/balancer.pem"
JAVA_OPTIONS+=("-Djavax.net.ssl.trustStore=$SCRATCH/trust.p12"
  -Djavax.net.ssl.trustStorePassword=changeit)
start_application scheme=https port=8501 "discovery.acl-token=$SERVICE_TOKEN"
rolling_restart
stop orders KILL
expect "it turns critical once it is killed" '["critical"]' 60 \
  query 'map(.Status)' health/checks/orders
conclude
