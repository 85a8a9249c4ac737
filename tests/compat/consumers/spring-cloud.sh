#!/usr/bin/env bash
# A Spring Cloud Consul application sends its heartbeats through HAProxy in HTTP mode, and is in
# every lookup while the three servers are restarted one by one. First on an open cluster, then with
# tokens and TLS.
# shellcheck source=tests/compat/consumers/discovery/harness.sh
source "$(dirname "$0")/discovery/harness.sh"

TTL_S=10
LOOKUPS=$SCRATCH/lookups
JAVA_OPTIONS=(-Xmx200m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData)

start_application() {  # properties of spring.cloud.consul...
  local properties=(host=127.0.0.1 discovery.prefer-ip-address=true discovery.ip-address=127.0.0.1
    discovery.query-passing=true discovery.heartbeat.enabled=true
    "discovery.heartbeat.ttl=${TTL_S}s" discovery.heartbeat.interval-ratio=0.2 "$@")
  : >"$LOOKUPS"
  "${CLEAN[@]}" java "${JAVA_OPTIONS[@]}" "-Dlookups=$LOOKUPS" \
    -cp "$SCRATCH/classes:$PACKAGES/spring-cloud/*" SpringOrders --spring.application.name=orders \
    --server.address=127.0.0.1 --server.port=8080 "${properties[@]/#/--spring.cloud.consul.}" \
    >>"$SCRATCH/orders.log" 2>&1 &
  PID[orders]=$!
}
goes_on_looking_up() { [[ $(wc -l <"$LOOKUPS") -gt $1 ]] && echo yes; }  # lines

rolling_restart() {
  local name lookups
  expect "the application finds itself" 1 180 tail -n 1 "$LOOKUPS" ||
    { tail -n 20 "$SCRATCH/orders.log"; exit 1; }
  # Each server stays down for longer than the TTL, so the other two must take the heartbeats.
  for name in $(restart_order); do restart_server "$name" sleep $((TTL_S + 2)); done
  expect "it still looks itself up" yes 30 goes_on_looking_up "$(wc -l <"$LOOKUPS")"
  # The instance is critical until its first heartbeat.
  lookups=$(sed -n '/^1$/,$p' "$LOOKUPS")
  same "it is in each of $(wc -l <<<"$lookups") lookups, once" "" \
    "$(grep -vx 1 <<<"$lookups" | sort | uniq -c)"
  same "every server took heartbeats" "s1 s2 s3" "$(servers_that_answered /v1/agent/check/pass/)"
  same "no heartbeat got 404" 0 "$(grep -c ' 404 PUT /v1/agent/check/' "$SCRATCH/haproxy.log")"
}

succeeds "the application compiles" javac -proc:none -d "$SCRATCH/classes" \
  -cp "$PACKAGES/spring-cloud/*" "$HERE/SpringOrders.java" || exit 1
start_servers 3
start_balancer
start_application port=8500
rolling_restart
stop orders
expect "it deregisters when it stops" "[]" 10 query . health/service/orders

echo "== secured"
secure_cluster orders
succeeds "a trust store" keytool -importcert -noprompt -file "$SCRATCH/balancer.pem" \
  -keystore "$SCRATCH/trust.p12" -storepass changeit || exit 1
JAVA_OPTIONS+=("-Djavax.net.ssl.trustStore=$SCRATCH/trust.p12"
  -Djavax.net.ssl.trustStorePassword=changeit)
start_application scheme=https port=8501 "discovery.acl-token=$SERVICE_TOKEN"
rolling_restart
stop orders KILL
expect "it turns critical once it is killed" '["critical"]' 60 \
  query 'map(.Status)' health/checks/orders
conclude
