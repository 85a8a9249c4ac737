# shellcheck shell=bash
# Up to three servers, for tests that have sourced harness.sh.

ADDRESS+=(["s2"]=127.0.0.12 ["s3"]=127.0.0.13)
SERVERS=()
# For every start of every server.
SERVER_FLAGS=()

start_server() {  # name [flags]
  "${CLEAN[@]}" "$CONCLAVE_BINARY" agent -server -bootstrap-expect ${#SERVERS[@]} -node "$1" \
    -data-dir "$SCRATCH/$1" -bind "${ADDRESS[$1]}" -client "${ADDRESS[$1]}" "${SERVER_FLAGS[@]}" \
    -retry-join "${ADDRESS[s1]}" -retry-interval 1s "${@:2}" >>"$SCRATCH/$1.log" 2>&1 &
  PID[$1]=$!
}

# Prints HOST:PORT of all servers, with commas.
hosts() {  # port
  local name
  for name in "${SERVERS[@]}"; do echo "${ADDRESS[$name]}:$1"; done | paste -sd,
}

# Prints the name of the leader, if all running servers agree and it is one of them.
leader() {
  local name running=() opinions
  for name in "${SERVERS[@]}"; do [[ -z ${PID[$name]-} ]] || running+=("$name"); done
  opinions=$(for name in "${running[@]}"; do
    curl -s -m 5 --noproxy '*' "http://${ADDRESS[$name]}:8500/v1/status/leader" | jq -r . |
      grep . || echo none
  done | sort -u)
  for name in "${running[@]}"; do
    [[ $opinions != "${ADDRESS[$name]}:8300" ]] || echo "$name"
  done
}
leaders() { leader | wc -l; }
voters() {
  curl -s -m 5 --noproxy '*' "http://${ADDRESS[s1]}:8500/v1/operator/raft/configuration" |
    jq '[.Servers[] | select(.Voter)] | length'
}

# Replaces the servers with an empty cluster.
start_servers() {  # size [flags]
  local name
  for name in "${SERVERS[@]}"; do
    [[ -z ${PID[$name]-} ]] || stop "$name" KILL
    rm -rf "${SCRATCH:?}/$name"
  done
  mapfile -t SERVERS < <(seq -f 's%g' "$1")
  for name in "${SERVERS[@]}"; do start_server "$name" "${@:2}"; done
  expect "a cluster of $1" "$1" 90 voters || exit 1
  expect "it has a leader" 1 60 leaders || exit 1
}

KILLED=
kill_leader() {
  KILLED=$(leader)
  [[ -n $KILLED ]] || { same "there is a leader to kill" "a name" ""; exit 1; }
  stop "$KILLED" KILL
  expect "the leader $KILLED is killed, and another one leads" 1 60 leaders || exit 1
}
restart_killed() {
  start_server "$KILLED"
  expect "$KILLED is back" 1 60 leaders || exit 1
}
