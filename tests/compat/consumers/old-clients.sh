#!/usr/bin/env bash
# Clients from 2021 and before, on three servers: etcd's Go client 3.4 and 3.5.0, etcd3gw,
# ZooKeeper's Java client 3.4, and kube-apiserver 1.23.
here=$(dirname "$0")
# shellcheck source=tests/compat/consumers/zookeeper/harness.sh
source "$here/zookeeper/harness.sh"
# shellcheck source=tests/compat/consumers/kube_apiserver.sh
source "$here/kube_apiserver.sh"

SERVER_FLAGS+=(-etcd-port 2379 -hcl 'storage { zookeeper_quotas "/small" { bytes = "10KB" } }')
etcd_urls() { echo "http://$(hosts 2379)" | sed 's|,|,http://|g'; }

for version in 3.4 3.5.0; do
  echo "== Go: etcd's client $version"
  start_cluster
  IFS=, read -ra urls <<<"$(etcd_urls)"
  timeout 180 "${CLEAN[@]}" "etcd-go-$version" "${urls[@]}" 2>"$SCRATCH/go.log"
  same "the Go program of $version succeeds" 0 $? || tail -n 15 "$SCRATCH/go.log" | cut -c1-300
done

echo "== Python: etcd3gw"
start_cluster
timeout 240 "${CLEAN[@]}" "ETCD_HOST=${ADDRESS[s2]}" "$PACKAGES/etcd3gw/bin/python" \
  "$(command -v python-etcd3gw)" --verbose
same "the Python program succeeds" 0 $?

echo "== Java: ZooKeeper's client 3.4"
echo swordfish >"$SCRATCH/password"
succeeds "an identity" conclave zookeeper identity set -password-file "$SCRATCH/password" sasl:app
cat >"$SCRATCH/jaas.conf" <<'CONFIG'
Client {
  org.apache.zookeeper.server.auth.DigestLoginModule required username="app" password="swordfish";
};
CONFIG
for scenario in sasl plain quota; do
  options=()
  [[ $scenario != sasl ]] || options=("-Djava.security.auth.login.config=$SCRATCH/jaas.conf")
  start_program zookeeper-3.4 OldClientCheck.java $scenario "${options[@]}"
  program_passes "Java: $scenario"
done

echo "== $(kube-apiserver --version)"
start_apiserver "$(etcd_urls)"
same "a namespace" trial \
  "$(post /api/v1/namespaces '{"metadata": {"name": "trial"}}' | jq -r .metadata.name)"
from=$(version_of "$MAPS")
watch_from "$MAPS" "$from"
create_map a 1 >/dev/null
create_map b 2 >/dev/null
same "a second creation is refused" AlreadyExists "$(create_map a again | jq -r .reason)"
next=$(ask .metadata.continue "$MAPS?limit=1")
same "the second page" b "$(ask '.items[].metadata.name' "$MAPS?limit=1&continue=$next")"
create_event
kill_leader
expect "it reads after the failover" 200 60 status "$MAPS/a"
merge "$MAPS/a" '{"data": {"v": "3"}}'
kube "$MAPS/b" -X DELETE >/dev/null
expect "a watch sees each change once, in order" \
  "ADDED a=1, ADDED b=2, MODIFIED a=3, DELETED b=2" 60 watched
conclude
