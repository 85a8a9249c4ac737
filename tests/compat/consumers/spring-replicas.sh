#!/usr/bin/env bash
# Two replicas of a Spring Cloud Consul application register without agents, each from its own
# network namespace, with the settings of docs/use/discover.md. Both have the default ID, so the
# server must tell them apart. Behind a proxy it cannot, and `doctor` must name the setting.
# shellcheck source=tests/compat/consumers/discovery/harness.sh
source "$(dirname "$0")/discovery/harness.sh"

TTL_S=10
ADDRESS+=(["s1"]=10.0.0.1 ["c2"]=10.0.0.1 ["old"]=10.0.0.2 ["new"]=10.0.0.3)

add_host() {  # name
  start "host-$1" unshare --net sleep infinity
  local pid=${PID[host-$1]}
  expect "a host for the $1 replica" sleep 30 cat "/proc/$pid/comm" || exit 1
  ip link add "to-$1" up master hosts type veth peer name eth0 netns "$pid"
  printf '%s\n' "link set lo up" "link set eth0 up" "address add ${ADDRESS[$1]}/24 dev eth0" |
    nsenter --target "$pid" --net ip -batch -
}

start_replica() {  # name port-of-conclave [properties...]
  local settings
  mapfile -t settings < <(needs "Spring, to register")
  settings+=(server.port=8080 "spring.cloud.consul."{"host=${ADDRESS[s1]}","port=$2"}
    spring.cloud.consul.discovery.heartbeat.{"ttl=${TTL_S}s",interval-ratio=0.2} "${@:3}")
  start "$1" nsenter --target "${PID[host-$1]}" --net java "${JAVA_OPTIONS[@]}" "${SPRING[@]}" \
    "${settings[@]/#/--}"
}

listed() { query 'map(.Service.Address) | sort | join(" ")' "health/service/orders${1-}"; }
advice() { conclave doctor | grep -o 'spring.cloud.consul.discovery.instance-id' | sort -u; }

rolling_deploy() {  # port-of-conclave [properties...]
  start_replica old "$@"
  expect "the old replica passes" "${ADDRESS[old]}" 300 listed '?passing' || exit 1
  start_replica new "$@"
  expect "both pass" "${ADDRESS[old]} ${ADDRESS[new]}" 300 listed '?passing' || exit 1
  stop old
  expect "the old one deregisters only itself" "${ADDRESS[new]}" 30 listed
  same "the new one passes for longer than its TTL" "${ADDRESS[new]}" \
    "$(for _ in $(seq $((TTL_S + 2))); do listed '?passing'; sleep 1; done | uniq)"
  same "doctor asks for no setting" "" "$(advice)"
  stop new
  expect "the new one deregisters" "" 30 listed
}

compile spring-cloud SpringOrders
ip link add hosts up type bridge
ip address add "${ADDRESS[s1]}/24" dev hosts
add_host old
add_host new
start_servers 1
printf '%s\n' global "maxconn 200" "listen http" "bind ${ADDRESS[s1]}:7500" \
  "server s1 ${ADDRESS[s1]}:8500" >"$SCRATCH/haproxy.cfg"
start haproxy haproxy -db -f "$SCRATCH/haproxy.cfg"

echo "== default IDs"
rolling_deploy 8500

echo "== behind a proxy, with the manual's IDs"
rolling_deploy 7500 "$(needs "Spring, through a proxy")"

echo "== behind a proxy, with default IDs"
start_replica old 7500
expect "the old replica passes" "${ADDRESS[old]}" 300 listed '?passing' || exit 1
start_replica new 7500
expect "doctor names the setting" spring.cloud.consul.discovery.instance-id 300 advice
conclude
