#!/usr/bin/env bash
# A session of ZooKeeper's own shell.
# shellcheck source=tests/compat/consumers/zookeeper/harness.sh
source "$(dirname "$0")/harness.sh"

start_cluster
zkcli >"$SCRATCH/shell.log" 2>&1 <<'COMMANDS'
create /shop hello
create -s -e /shop/seq-
create -c /shop/box
create -t 600000 /shop/ttl
addWatch -m PERSISTENT_RECURSIVE /shop
set -s -v 0 /shop world
set -v 0 /shop again
get -s /shop
ls -R /shop
getAllChildrenNumber /shop
getEphemerals /shop
addauth digest alice:secret
whoami
setAcl /shop/box auth::cdrwa
getAcl /shop/box
sync /shop
config
removewatches /shop -a
delete /shop
deleteall /shop
stat /shop
quit
COMMANDS
for line in "Created /shop/seq-0000000000" "Created /shop/ttl" "type:NodeDataChanged path:/shop" \
  "version No is not valid" "^world" "numChildren = 3" "^/shop/box" "^3$" \
  "\[/shop/seq-0000000000\]" "digest: alice" "'digest,'alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E=" \
  "Sync is OK" "Node not empty: /shop" "Node does not exist: /shop"; do
  succeeds "it prints $line" grep "$line" "$SCRATCH/shell.log"
done
conclude
