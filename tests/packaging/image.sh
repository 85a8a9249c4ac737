#!/usr/bin/env bash
# The container image: as documented, in place of Consul's, and the compose file's cluster.
source "$(dirname "$0")/main_job.sh"
source tests/packaging/podman.sh

succeeds "as documented" sh -ec "$(documented Container)" || exit
echo "     the image has $(podman image inspect -f '{{.Size}}' conclave | numfmt --to=si)B"
pid_of() { podman inspect -f '{{.State.Pid}}' "$1"; }
address_of() { podman inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$1"; }
health_of() { podman healthcheck run "$1" >/dev/null 2>&1 && echo healthy || echo unhealthy; }
beside() { nsenter --target "$(pid_of "$NODE")" --net "$@"; }
cli() { podman exec "$NODE" consul "$@"; }
restart() { podman restart "$NODE" >/dev/null; }
status_at() { curl -s -m 20 --noproxy '*' -o /dev/null -w '%{http_code}' "$@"; }
user_of() { podman exec "$1" stat -c %u:%g /proc/1; }

NODE=conclave
main_job consul
same "the published port" 200 "$(status_at 127.0.0.1:8500/v1/kv/done)"
expect "the health check" healthy 30 health_of conclave
same "not root" 100:1000 "$(user_of conclave)"
podman stop conclave >/dev/null
same "SIGTERM ends it in order" 1 "$(podman logs conclave | tail -2 | grep -c 'shutdown complete')"
podman rm conclave >/dev/null

echo "In place of Consul's image"
for command in version 'consul version' -version; do
  # shellcheck disable=SC2086  # Word splitting is intended.
  same "$command" Consul "$(podman run --rm conclave $command | grep -o -m1 '^Consul')"
done
same "other programs" 7 "$(podman run --rm conclave sh -c 'curl -V >/dev/null && jq -n 7')"
same "a command that Conclave lacks" 0 \
  "$(podman run --rm conclave connect 2>&1 | grep -c 'not found')"
for form in "consul agent" "sh -c 'consul agent"; do
  for servers in 1 3; do
    words="$form -server -bootstrap-expect=$servers -data-dir=/consul/data${form//[^\']/}"
    NODE=$(xargs podman run -d conclave <<<"$words")
    expect "it runs" ok 30 http agent/live
    expect "$words" "$( ((servers == 1)) || printf un)healthy" 30 health_of "$NODE"
    podman rm -f -t 0 "$NODE" >/dev/null
  done
done
NODE=$(podman run -d --read-only --read-only-tmpfs=false conclave)
expect "without arguments, a development server" true 30 http kv/a -X PUT
restart
expect "which keeps nothing" 404 30 http kv/a -w '%{http_code}'
podman rm -f "$NODE" >/dev/null

mkdir -m 755 "$WORK/data" "$WORK/config"
echo '{"check": {"name": "orphans", "args": ["sh", "-c", "sleep 0.2 &"], "interval": "1s"}}' \
  >"$WORK/config/check.json"
NODE=$(podman run -d --user root --read-only -v "$WORK/data:/consul/data" \
  -v "$WORK/config:/consul/config:ro" \
  -e CONSUL_BIND_INTERFACE=eth0 -e CONSUL_CLIENT_INTERFACE=eth0 \
  -e 'CONSUL_LOCAL_CONFIG={"acl": {"enabled": true, "default_policy": "deny"},
    "ports": {"http": 9500}, "enable_local_script_checks": true}' \
  conclave agent -server -bootstrap-expect=1)
expect "healthy on another address and port" healthy 60 health_of "$NODE"
same "access control from the variable" 403 "$(status_at "$(address_of "$NODE"):9500/v1/kv/a")"
same "root drops its privileges" 100:1000 "$(user_of "$NODE")"
sleep 4
expect "no zombies" 0 10 sh -c "podman exec $NODE ps -o stat | grep -c Z"
podman rm -f "$NODE" >/dev/null

NODE=$(podman run -d --user root -e CONSUL_UID=1234 -e CONSUL_GID=4321 \
  -e CONSUL_BIND=-bind=127.0.0.2 -e CONSUL_CLIENT=-client=0.0.0.0 conclave agent -server -bootstrap)
expect "CONSUL_CLIENT" 200 60 status_at "$(address_of "$NODE"):8500/v1/agent/ready"
same "CONSUL_BIND" '"127.0.0.2:8300"' "$(http status/leader)"
same "CONSUL_UID and CONSUL_GID" 1234:4321 "$(user_of "$NODE")"
podman rm -f "$NODE" >/dev/null

echo "The compose file"
# No registry is reachable, so Debian's Prometheus takes the place of the image.
mkdir -p "$WORK/prometheus"
for file in $(command -v prometheus) $(ldd "$(command -v prometheus)" | grep -o '/[^ ]*'); do
  cp --parents -L "$file" "$WORK/prometheus"
done
tar -C "$WORK/prometheus" -c . | podman import --quiet --change \
  'CMD ["/usr/bin/prometheus", "--config.file=/etc/prometheus/prometheus.yml"]' - prometheus \
  >/dev/null
export PROMETHEUS_IMAGE=localhost/prometheus
succeeds "as documented" sh -ec "$(documented Compose)" || exit
SERVERS=(conclave_server-{1,2,3}_1)
NODE=conclave_agent_1
beside() { "$@"; }
voters() { pick '[.Servers[] | select(.Voter) | .Address] | sort' operator/raft/configuration; }
addresses() {
  for server in "${SERVERS[@]}"; do echo "$(address_of "$server"):8300"; done |
    jq -Rnc '[inputs] | sort'
}
targets_up() {
  curl -s --noproxy '*' '127.0.0.1:9090/api/v1/query?query=sum(up)' |
    jq -r '.data.result[0].value[1]'
}
compose() { podman-compose -p conclave -f packaging/container/compose.yaml "$@"; }
expect "three voters" "$(addresses)" 60 voters
main_job consul
expect "Prometheus scrapes all" 4 90 targets_up

before=$(addresses)
succeeds "down" compose down
# Another container takes a former server's address.
podman run -d --network conclave_default --ip "$(jq -r '.[0]' <<<"$before" | cut -d: -f1)" \
  conclave sleep 1000 >/dev/null
succeeds "up" compose up -d
same "addresses that stayed" 0 "$(jq -n "$before - ($before - $(addresses)) | length")"
expect "three voters at new addresses" "$(addresses)" 120 voters
expect "the key is still there" yes 30 http 'kv/done?raw'

build_next conclave:next
count() { http "kv/count/$1" -X PUT; }
start_writing count
for number in 1 2 3; do
  server=conclave_server-${number}_1
  podman stop -t 20 "$server" >/dev/null
  podman rm "$server" >/dev/null
  podman run -d --name "$server" --hostname "server-$number" --network conclave_default \
    --network-alias "server-$number" -v "conclave_server-$number:/consul/data" conclave:next \
    agent -server -bootstrap-expect=3 -retry-join=server-{1,2,3} -retry-interval=2s >/dev/null
  expect "server-$number is upgraded" healthy 120 health_of "$server"
done
stop_writing
same "all writes are there" "$WRITES" "$(pick length 'kv/count/?keys')"
expect "three voters" "$(addresses)" 60 voters
if ! passed; then for one in "${SERVERS[@]}" $NODE; do podman logs --tail 15 "$one"; done; fi
podman rm -f -t 0 --all >/dev/null
passed
