# shellcheck shell=bash
# Servers with the etcd API, for tests that have sourced harness.sh.
# shellcheck source=tests/compat/consumers/servers.sh
source "$(dirname "${BASH_SOURCE[0]}")/servers.sh"

SERVER_FLAGS=(-etcd-port 2379)
# Their etcd ports as HOST:PORT and as plain URLs, with commas.
ETCD_HOSTS=
ETCD_URLS=

# Replaces the servers with an empty cluster.
start_cluster() {  # size [flags]
  start_servers "$@"
  ETCD_HOSTS=$(hosts 2379)
  # shellcheck disable=SC2034  # The tests read it.
  ETCD_URLS=http://${ETCD_HOSTS//,/,http://}
}
