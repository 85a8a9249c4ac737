# shellcheck shell=bash
# What every test of this folder begins with: the harness of the folder above, servers with the
# ZooKeeper port, and Java programs.

HERE=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=tests/compat/consumers/harness.sh
source "$HERE/../harness.sh"
# shellcheck source=tests/compat/consumers/servers.sh
source "$HERE/../servers.sh"

PACKAGES=$HERE/../../../../build/consumers/packages
# The programs run for a short time, so the optimizing compiler would only cost.
JAVA=("${CLEAN[@]}" java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData)
SERVER_FLAGS=(-zookeeper-port 2181)
# The ports of all servers, with commas.
ENDPOINT=
# The tests have no agents, so `api` and `conclave` ask a server.
ADDRESS[c2]=${ADDRESS[s1]}

four_letters() {  # name word
  # shellcheck disable=SC2016  # The inner shell expands them.
  timeout 10 bash -c 'exec 3<>"/dev/tcp/$0/2181" && printf %s "$1" >&3 && cat <&3' \
    "${ADDRESS[$1]}" "$2" 2>/dev/null
}
mode() { four_letters "$1" srvr | sed -n 's/^Mode: //p'; }  # name
modes() { for name in "$@"; do mode "$name"; done | sort | xargs; }  # names...
all_serve() { expect "all three serve" "follower follower leader" 90 modes "$@" || exit 1; }

start_cluster() {
  start_servers 3
  ENDPOINT=$(hosts 2181)
  all_serve "${SERVERS[@]}"
}

# ZooKeeper's shell; its commands are the arguments or the standard input.
zkcli() {
  timeout 120 "${JAVA[@]}" -Xmx100m -cp "$PACKAGES/zookeeper/*" org.apache.zookeeper.ZooKeeperMain \
    -waitforconnection -server "$ENDPOINT" "$@"
}

# Starts a Java program of this folder, which prints a line for each of its checks.
start_program() {  # packages source scenario [options of java]
  FOLDER=$(mktemp -d -p "$SCRATCH")
  "${JAVA[@]}" -Xmx700m "${@:4}" -cp "$PACKAGES/$1/*" "$HERE/$2" "$3" "$ENDPOINT" "$FOLDER" \
    2>"$FOLDER/log" &
  PID[program]=$!
}
program_runs() { kill -0 "${PID[program]}" 2>/dev/null; }
program_passes() {  # what
  wait "${PID[program]}"
  same "$1" 0 $? || tail -n 25 "$FOLDER/log"
  unset 'PID[program]'
}

# A program pauses at a stage by creating the file STAGE.reached, and goes on at STAGE.done.
await_stage() {  # stage
  until [[ -e $FOLDER/$1.reached ]]; do
    program_runs || { program_passes "the program reaches the stage $1"; exit 1; }
    sleep 0.2
  done
}
end_stage() { touch "$FOLDER/$1.done"; }  # stage

replace_leader() {
  kill_leader
  restart_killed
  all_serve "${SERVERS[@]}"
}

# The last line of a test.
conclude() {
  same "no server reported a fault of memory" "" \
    "$(grep -hE 'ERROR: AddressSanitizer|runtime error:' "$SCRATCH"/s[0-9].log)"
  [[ ${#FAILED[@]} -eq 0 ]]
}
