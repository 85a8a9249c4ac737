# shellcheck shell=bash
# What every test of this folder begins with: a network namespace that has only loopback, a scratch
# folder, nodes of Conclave, and `expect`. A PID namespace ends all that the test has started.

: "${CONCLAVE_BINARY:?run this through scripts/test-consumers}"
[[ -n ${IN_OWN_NETWORK-} ]] || IN_OWN_NETWORK=1 exec setpriv --pdeathsig KILL \
  unshare --net --pid --mount-proc --kill-child=TERM bash "$0" "$@"
ip link set lo up

SCRATCH=$(mktemp -d)
chmod 755 "$SCRATCH"
FAILED=()
declare -A PID
# Without the caller's tokens, addresses and proxies.
CLEAN=(env -i "PATH=$PATH" "HOME=$SCRATCH" CHECKPOINT_DISABLE=1)

finish() {
  kill -9 "${PID[@]}" 2>/dev/null
  wait 2>/dev/null
  if [[ ${#FAILED[@]} -gt 0 ]]; then
    tail -n 3 "$SCRATCH"/[sc][0-9].log 2>/dev/null
    printf 'FAILED: %s\n' "${FAILED[@]}"
    [[ -n ${KEEP-} ]] || echo "KEEP=1 keeps the logs."
  fi
  if [[ -n ${KEEP-} ]]; then echo "logs: $SCRATCH"; else rm -rf "$SCRATCH"; fi
}
trap finish EXIT
trap 'exit 1' INT TERM

# expect WHAT OUTPUT SECONDS COMMAND...: the command prints OUTPUT within that time.
expect() {
  local what=$1 wanted=$2 limit=$3 began=$SECONDS got
  shift 3
  until got=$("$@" 2>&1); [[ $got == "$wanted" ]]; do
    if ((SECONDS - began >= limit)); then
      echo "FAIL $what: '${got:0:400}', not '$wanted'"
      FAILED+=("$what")
      return 1
    fi
    sleep 1
  done
  echo "ok   $what ($((SECONDS - began)) s)"
}

same() { expect "$1" "$2" 0 printf %s "$3"; }  # what wanted got

succeeds() {  # what command...
  "${@:2}" >"$SCRATCH/command.log" 2>&1
  expect "$1" 0 0 echo $? || { tail -n 5 "$SCRATCH/command.log"; return 1; }
}

# One server and two agents, with the default ports.
declare -A ADDRESS=([s1]=127.0.0.11 [c1]=127.0.0.21 [c2]=127.0.0.22)

start_node() {  # name
  local role=()
  if [[ $1 == s* ]]; then role=(-server -bootstrap-expect 1); fi
  "${CLEAN[@]}" "$CONCLAVE_BINARY" agent "${role[@]}" -node "$1" -data-dir "$SCRATCH/$1" \
    -bind "${ADDRESS[$1]}" -client "${ADDRESS[$1]}" -retry-join "${ADDRESS[s1]}" \
    -retry-interval 1s >>"$SCRATCH/$1.log" 2>&1 &
  PID[$1]=$!
}

stop() {  # name [signal]
  kill -s "${2-TERM}" "${PID[$1]}"
  wait "${PID[$1]}" 2>/dev/null
  unset "PID[$1]"
}

# These three ask the agent c2, with TOKEN.
TOKEN=
api() {  # path [arguments of curl]
  curl -sS -m 20 --noproxy '*' -H "X-Consul-Token: $TOKEN" "http://${ADDRESS[c2]}:8500/v1/$1" \
    "${@:2}"
}
query() {  # filter path [arguments of curl]
  api "${@:2}" | jq -rc "$1"
}
conclave() {
  "${CLEAN[@]}" "CONSUL_HTTP_ADDR=${ADDRESS[c2]}:8500" "CONSUL_HTTP_TOKEN=$TOKEN" \
    "$CONCLAVE_BINARY" "$@"
}
