#!/usr/bin/env bash
# HAProxy, nginx, Traefik and Spring's load balancer forward requests without retries, with the
# settings of docs/use/discover.md. Meanwhile three backends under `conclave run` are restarted in
# place, and then replaced at new addresses. SIGTERM ends a backend at once.
# shellcheck source=tests/compat/consumers/discovery/harness.sh
source "$(dirname "$0")/discovery/harness.sh"

ADDRESS+=(["s1"]=127.0.0.1 ["c2"]=127.0.0.1)
declare -A PORT=([haproxy]=7001 [nginx]=7002 [traefik]=7003 [spring]=7004)
CLIENTS=("${!PORT[@]}")

example() { sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`/!p}" "$MANUAL"; }  # language

start_proxies() {
  local settings
  cat >"$SCRATCH/haproxy.cfg" <<CONFIG
global
  maxconn 200
defaults
  mode http
  retries 0
  timeout connect 5s
  timeout client 1m
  timeout server 1m
frontend front
  bind 127.0.0.1:${PORT[haproxy]}
  default_backend shop
$(example haproxy)
CONFIG
  start haproxy haproxy -db -f "$SCRATCH/haproxy.cfg"

  cat >"$SCRATCH/nginx.conf" <<CONFIG
daemon off;
master_process off;
pid nginx.pid;
events {}
http {
  access_log off;
  proxy_next_upstream off;
  $(printf '%s_temp_path nginx; ' client_body proxy fastcgi uwsgi scgi)
  server {
    listen 127.0.0.1:${PORT[nginx]};
    $(example nginx)
  }
}
CONFIG
  start nginx nginx -p "$SCRATCH" -e stderr -c nginx.conf

  mapfile -t settings < <(needs Traefik)
  start traefik traefik --global.checknewversion=false --global.sendanonymoususage=false \
    "--entrypoints.front.address=127.0.0.1:${PORT[traefik]}" \
    --providers.consulcatalog.endpoint.address=127.0.0.1:8500 "${settings[@]}"

  mapfile -t settings < <(needs "Spring, to call")
  start spring java "${JAVA_OPTIONS[@]}" "${SPRING[@]}" "--server.port=${PORT[spring]}" \
    --spring.cloud.consul.discovery.register=false "${settings[@]/#/--}"
}

start_backend() {  # number version
  mkdir -p "$SCRATCH/web$1"
  echo "web$1-$2" >"$SCRATCH/web$1/index.html"
  start "web$1" "$CONCLAVE_BINARY" run -service web -id "web$1" -address "127.1.0.$1" -port 8080 \
    -- /usr/bin/python3 -m http.server -d "$SCRATCH/web$1" -b "127.1.0.$1" 8080
}

GET=(curl -fsSN -m 30 --noproxy '*' -H 'Host: web')
forwards() { "${GET[@]}" "http://127.0.0.1:${PORT[$1]}/" | cut -d- -f2; }  # client

compile spring-cloud SpringOrders
start_servers 1
for number in 1 2 3; do start_backend "$number" old; done
start_proxies
for client in "${CLIENTS[@]}"; do
  expect "$client forwards" old 300 forwards "$client" || { tail "$SCRATCH/$client.log"; exit 1; }
done
for client in "${CLIENTS[@]}"; do
  "${GET[@]}" --rate 10/s "http://127.0.0.1:${PORT[$client]}/?[1-100000]" \
    >"$SCRATCH/$client.calls" 2>&1 &
  PID[$client.calls]=$!
done
all_reach web{1,2,3}-old

for number in 1 2 3; do
  stop "web$number"
  start_backend "$number" new
  all_reach "web$number-new"
done
for number in 4 5 6; do
  start_backend "$number" new
  all_reach "web$number-new"
  stop "web$((number - 3))"
done
all_reach web{4,5,6}-new
no_call_failed
conclude
