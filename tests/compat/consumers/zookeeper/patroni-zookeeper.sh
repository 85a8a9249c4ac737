#!/usr/bin/env bash
# Patroni from PyPI through the ZooKeeper port.
# shellcheck source=tests/compat/consumers/zookeeper/harness.sh
source "$(dirname "$0")/harness.sh"

# A copy, because Patroni's user may not be able to enter the checkout.
cp -a "$PACKAGES/python" "$SCRATCH/python"
python=$SCRATCH/python/bin/python

lock() {
  "$python" - "$ENDPOINT" <<'PROGRAM'
import logging
import sys
from kazoo.client import KazooClient
logging.disable(logging.WARNING)  # It may try the killed server first.
client = KazooClient(sys.argv[1])
client.start(60)
client.sync("/")
holder, stat = client.get("/service/shop/leader")
print(holder.decode(), stat.czxid)
client.stop()
PROGRAM
}

start_cluster
STORE="zookeeper: {hosts: ['${ENDPOINT//,/"', '"}']}"
PATRONI=("$python" "$SCRATCH/python/bin/patroni")
PATRONICTL=("$python" "$SCRATCH/python/bin/patronictl")
# shellcheck source=tests/compat/consumers/patroni_pair.sh
source "$HERE/../patroni_pair.sh"
conclude
