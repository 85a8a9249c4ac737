#!/usr/bin/env bash
# Debian's Patroni through the JSON gateway of the etcd API.
here=$(dirname "$0")
# shellcheck source=tests/compat/consumers/harness.sh
source "$here/harness.sh"
# shellcheck source=tests/compat/consumers/etcd_servers.sh
source "$here/etcd_servers.sh"

lock() {
  curl -s -m 20 --noproxy '*' "http://${ADDRESS[$(leader)]}:2379/v3/kv/range" \
    -d "{\"key\": \"$(printf /service/shop/leader | base64)\"}" |
    jq -r '.kvs[0] | "\(.value | @base64d) \(.create_revision)"'
}

start_cluster 3
STORE="etcd3: {hosts: '$ETCD_HOSTS'}"
PATRONI=(/usr/bin/patroni)
PATRONICTL=(/usr/bin/patronictl)
# shellcheck source=tests/compat/consumers/patroni_pair.sh
source "$here/patroni_pair.sh"
