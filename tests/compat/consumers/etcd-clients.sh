#!/usr/bin/env bash
# etcdctl, the package concurrency of etcd's Go client, and python3-etcd3, on three servers.
here=$(dirname "$0")
# shellcheck source=tests/compat/consumers/harness.sh
source "$here/harness.sh"
# shellcheck source=tests/compat/consumers/etcd_servers.sh
source "$here/etcd_servers.sh"

start_cluster 3
ETCDCTL=("${CLEAN[@]}" etcdctl --endpoints "$ETCD_URLS" --command-timeout 30s --dial-timeout 30s)
# Prints the lines of the output that are not empty, as one line.
words() { grep . "$@" | paste -sd' '; }
ctl() { timeout 60 "${ETCDCTL[@]}" "$@" | words; }
json() { timeout 60 "${ETCDCTL[@]}" -w json "${@:2}" | jq -rc "$1"; }  # filter arguments...
error() { ctl "$@" 2>&1 | sed -n 's/^Error: //p'; }
# For commands that run until they are stopped. `output` prints what they have said so far.
begin() {  # name arguments...
  "${ETCDCTL[@]}" "${@:2}" >"$SCRATCH/$1.out" 2>"$SCRATCH/$1.log" &
  PID[$1]=$!
}
output() { words "$SCRATCH/$1.out"; }
count() { json '.count // 0' get --prefix "$1"; }

check_keys() {
  local first txn='value("k/a") = "2"\n\nput k/c yes\nget k/b\n\nput k/c no\n\n'
  first=$(json .header.revision put k/a 1)
  begin live watch --prefix k/ --rev "$first"
  expect "put" OK 0 ctl put k/b 1
  expect "put with the previous value" "OK k/a 1" 0 ctl put k/a 2 --prev-kv
  expect "get a prefix" "k/a 2 k/b 1" 0 ctl get --prefix k/
  expect "get in order, with a limit" k/b 0 \
    ctl get --prefix k/ --order DESCEND --sort-by KEY --limit 1 --keys-only
  expect "get an old revision" "k/a 1" 0 ctl get k/a --rev "$first"
  same "txn that succeeds" "SUCCESS OK k/b 1" "$(printf %b "$txn" | ctl txn)"
  expect "del" 1 0 ctl del k/a
  same "txn that fails" "FAILURE OK" "$(printf %b "$txn" | ctl txn)"
  expect "watch" "PUT k/a 1 PUT k/b 1 PUT k/a 2 PUT k/c yes DELETE k/a PUT k/c no" 30 output live
  stop live

  local compacted="etcdserver: mvcc: required revision has been compacted"
  expect "compaction" "compacted revision $((first + 2))" 0 ctl compaction --physical $((first + 2))
  expect "get before it" "$compacted" 0 error get k/a --rev "$first"
  expect "get at it" "k/a 2" 0 ctl get k/a --rev $((first + 2))
  same "watch before it" 1 \
    "$(ctl watch k/a --rev "$first" 2>&1 | grep -cF "watch was canceled ($compacted)")"
}

grant() { ctl lease grant "$1" | cut -d' ' -f2; }  # seconds
check_leases() {
  local long kept short
  long=$(grant 600)
  ctl put lease/long x --lease "$long" >/dev/null
  expect "lease timetolive" '[600,["lease/long"]]' 0 \
    json '[.["granted-ttl"], (.keys | map(@base64d))]' lease timetolive --keys "$long"
  expect "lease list" "found 1 leases $long" 0 ctl lease list
  expect "lease revoke" "lease $long revoked" 0 ctl lease revoke "$long"
  expect "its key is gone" 0 0 count lease/long
  kept=$(grant 8)
  begin renewals lease keep-alive "$kept"
  ctl put lease/kept x --lease "$kept" >/dev/null
  short=$(grant 10)
  expect "put with a lease" OK 0 ctl put lease/short x --lease "$short"
  expect "it expires" 0 60 count lease/short
  expect "lease keep-alive has kept a shorter one" 1 0 count lease/kept
  stop renewals
}

observed() { grep -v '^vote/' "$SCRATCH/observer.out" | words; }
check_locks_and_elections() {
  begin holder lock door
  expect "lock" 1 30 grep -c ^door/ "$SCRATCH/holder.out"
  begin waiter lock door echo entered
  expect "a second one queues" 2 30 count door/
  expect "and waits" "" 0 output waiter
  stop holder
  expect "it runs its command after the release" entered 30 output waiter
  expect "and releases too" 0 30 count door/

  begin observer elect --listen vote
  begin first elect vote one
  expect "elect" one 30 observed
  begin second elect vote two
  expect "a second candidate queues" 2 30 count vote/
  expect "and waits" "" 0 output second
  stop first
  expect "it leads after the resignation" "one two" 30 observed
  stop observer
  stop second
}

check_cluster() {
  expect "member list" "s1 s2 s3" 30 json '[.members[].name] | sort | join(" ")' member list
  expect "with their URLs" "$ETCD_URLS" 30 \
    json '[.members[].clientURLs[]] | sort | join(",")' member list
  expect "endpoint health" '[true,true,true]' 0 json 'map(.health)' endpoint health --cluster
  expect "endpoint status names the leader" "http://${ADDRESS[$(leader)]}:2379" 0 \
    json '.[] | select(.Status | .leader == .header.member_id) | .Endpoint' endpoint status
  expect "endpoint hashkv" '[3,1]' 30 \
    json 'map(.HashKV.hash) | [length, (unique | length)]' endpoint hashkv
}

check_backup() {
  local file=$SCRATCH/backup revision
  revision=$(json .header.revision put saved before)
  succeeds "snapshot save" timeout 60 "${CLEAN[@]}" etcdctl --endpoints "${ADDRESS[s1]}:2379" \
    snapshot save "$file"
  ctl put saved after >/dev/null
  ctl put saved/not x >/dev/null
  succeeds "conclave snapshot restore" "${CLEAN[@]}" "$CONCLAVE_BINARY" snapshot restore \
    -http-addr "${ADDRESS[s1]}:8500" "$file"
  expect "the keys are as they were saved" "saved before" 0 ctl get --prefix saved
  expect "with their revisions, and the current one has jumped" "[$revision,true]" 0 \
    json '[.kvs[0].mod_revision, .header.revision >= pow(2; 40)]' get saved
}

check_auth() {
  local root=(--user root:secret) app=(--user app:word) denied="etcdserver: permission denied"
  expect "user add" "User root created" 0 ctl user add root:secret
  ctl user add app:word >/dev/null
  ctl role add root >/dev/null
  expect "role add" "Role apps created" 0 ctl role add apps
  expect "role grant-permission" "Role apps updated" 0 \
    ctl role grant-permission apps --prefix readwrite app/
  expect "user grant-role" "Role apps is granted to user app" 0 ctl user grant-role app apps
  ctl user grant-role root root >/dev/null
  expect "auth enable" "Authentication Enabled" 0 ctl auth enable
  expect "no user is refused" "etcdserver: user name is empty" 0 error put app/a 1
  expect "so is a wrong password" \
    "etcdserver: authentication failed, invalid user ID or password" 0 error --user app:x get app/a
  expect "a user writes in its range" OK 0 ctl "${app[@]}" put app/a 1
  expect "but not elsewhere" "$denied" 0 error "${app[@]}" put saved x
  expect "and cannot disable auth" "$denied" 0 error "${app[@]}" auth disable
  expect "root reads everything" "app/a 1" 0 ctl "${root[@]}" get app/a
  expect "auth disable" "Authentication Disabled" 0 ctl "${root[@]}" auth disable
  expect "all may read again" "app/a 1" 0 ctl get app/a
}

echo "== $(ctl version)"
check_keys
check_leases
check_locks_and_elections
check_cluster
check_backup
check_auth

echo "== Go: concurrency"
IFS=, read -ra urls <<<"$ETCD_URLS"
timeout 240 "${CLEAN[@]}" concurrency "${urls[@]}"
same "the Go program succeeds" 0 $?

echo "== Python: etcd3"
timeout 180 "${CLEAN[@]}" "ETCD_HOST=${ADDRESS[s2]}" python-etcd3 --verbose
same "the Python program succeeds" 0 $?
[[ ${#FAILED[@]} -eq 0 ]]
