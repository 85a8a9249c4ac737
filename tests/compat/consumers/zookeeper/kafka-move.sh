#!/usr/bin/env bash
# A running Kafka moves from three ZooKeeper servers to three of Conclave, by the steps of
# docs/zookeeper.md. The brokers know the servers by names, which are given new addresses.
# shellcheck source=tests/compat/consumers/zookeeper/harness.sh
source "$(dirname "$0")/harness.sh"

ADDRESS+=([z1]=127.0.0.41 [z2]=127.0.0.42 [z3]=127.0.0.43)

start_zookeeper() {  # number
  local folder=$SCRATCH/z$1
  mkdir "$folder"
  echo "$1" >"$folder/myid"
  # With few transactions between snapshots, the import needs both a snapshot and logs.
  cat >"$SCRATCH/z$1.cfg" <<CONFIG
tickTime=2000
initLimit=10
syncLimit=5
snapCount=50
dataDir=$folder
clientPort=2181
clientPortAddress=${ADDRESS[z$1]}
admin.enableServer=false
server.1=${ADDRESS[z1]}:2888:3888
server.2=${ADDRESS[z2]}:2888:3888
server.3=${ADDRESS[z3]}:2888:3888
CONFIG
  "${JAVA[@]}" -Xmx200m -cp "$PACKAGES/zookeeper/*" \
    org.apache.zookeeper.server.quorum.QuorumPeerMain "$SCRATCH/z$1.cfg" >"$SCRATCH/z$1.log" 2>&1 &
  PID[z$1]=$!
}
point_names_at() {  # z or s
  for n in 1 2 3; do echo "${ADDRESS[$1$n]} zk$n"; done >"$SCRATCH/hosts.new"
  echo "127.0.0.1 localhost $HOSTNAME" >>"$SCRATCH/hosts.new"
  mv "$SCRATCH/hosts.new" "$SCRATCH/hosts"
}
import() {  # what
  succeeds "$1" conclave import zookeeper "$SCRATCH/$old_leader" || exit 1
  sed 's/^/     /' "$SCRATCH/command.log"
}

start_cluster
for n in 1 2 3; do start_zookeeper $n; done
all_serve z1 z2 z3
point_names_at z
ENDPOINT=zk1:2181,zk2:2181,zk3:2181
start_program kafka KafkaCheck.java move "-Djdk.net.hosts.file=$SCRATCH/hosts" \
  -Dsun.net.inetaddr.ttl=0

await_stage first-import
for name in z1 z2 z3; do [[ $(mode $name) != leader ]] || old_leader=$name; done
import "an import while ZooKeeper runs"
end_stage first-import

await_stage move
for name in z1 z2 z3; do [[ $name == "$old_leader" ]] || stop $name; done
stop "$old_leader"
import "an import after ZooKeeper has stopped"
point_names_at s
end_stage move
program_passes "Kafka has moved"
expect "Conclave has the topics" "after between t" 0 \
  query '[.Children[] | select(startswith("_") | not)] | join(" ")' \
  'zookeeper/node?path=/kafka/brokers/topics'
conclude
