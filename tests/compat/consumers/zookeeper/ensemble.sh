# shellcheck shell=bash
# Three real ZooKeeper servers, for tests that have sourced harness.sh. Clients know them, and later
# Conclave's servers, by the names zk1 to zk3.

ADDRESS+=([z1]=127.0.0.41 [z2]=127.0.0.42 [z3]=127.0.0.43)
# shellcheck disable=SC2034  # The tests read it.
BY_NAMES=("-Djdk.net.hosts.file=$SCRATCH/hosts" -Dsun.net.inetaddr.ttl=0)

configure_zookeeper() {  # number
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
}

start_zookeeper() {  # number [options of java]
  "${JAVA[@]}" -Xmx200m "${@:2}" -cp "$PACKAGES/zookeeper/*" \
    org.apache.zookeeper.server.quorum.QuorumPeerMain "$SCRATCH/z$1.cfg" >>"$SCRATCH/z$1.log" 2>&1 &
  # shellcheck disable=SC2034  # The harness reads it.
  PID[z$1]=$!
}

zookeeper_leader() {
  local name
  for name in z1 z2 z3; do [[ $(mode $name) != leader ]] || echo $name; done
}

stop_zookeepers() {  # the one that stops last
  local name
  for name in z1 z2 z3; do [[ $name == "$1" ]] || stop $name; done
  stop "$1"
}

point_names_at() {  # z or s
  local n
  for n in 1 2 3; do echo "${ADDRESS[$1$n]} zk$n"; done >"$SCRATCH/hosts.new"
  echo "127.0.0.1 localhost $HOSTNAME" >>"$SCRATCH/hosts.new"
  mv "$SCRATCH/hosts.new" "$SCRATCH/hosts"
}
