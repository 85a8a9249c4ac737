# shellcheck shell=bash
# Patroni runs two PostgreSQL servers on three Conclave servers: a change of configuration, a
# switchover, the death of Conclave's leader, and that of the primary.
#
# The test starts the servers, and defines STORE (Patroni's configuration for them), the commands
# PATRONI and PATRONICTL, and `lock`, which prints the lock's holder and its revision of creation.

ADDRESS+=([a]=127.0.0.31 [b]=127.0.0.32)
postgres_bin=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort --version-sort | tail -n 1)
ttl=30

# PostgreSQL refuses to run as root.
start_patroni() {  # name
  local folder=$SCRATCH/$1 address=${ADDRESS[$1]}
  install -d -o nobody "$folder"
  cat >"$folder/patroni.yml" <<CONFIG
scope: shop
name: $1
$STORE
restapi: {listen: "$address:8008", connect_address: "$address:8008"}
watchdog: {mode: "off"}
bootstrap:
  dcs: {ttl: $ttl, loop_wait: 2, retry_timeout: 14}
  initdb: [no-sync]
postgresql:
  listen: $address:5432
  connect_address: $address:5432
  data_dir: $folder/data
  bin_dir: $postgres_bin
  pgpass: $folder/pgpass
  pg_hba: [host all all 127.0.0.0/8 trust, host replication all 127.0.0.0/8 trust]
  authentication: {superuser: {username: postgres}, replication: {username: copier}}
  parameters: {unix_socket_directories: $folder, shared_buffers: 8MB, fsync: "off"}
CONFIG
  setpriv --reuid nobody --regid nogroup --clear-groups env -C "$folder" "${CLEAN[@]}" \
    "${PATRONI[@]}" patroni.yml >>"$SCRATCH/$1.log" 2>&1 &
  # shellcheck disable=SC2034  # The harness reads it.
  PID[$1]=$!
}
rest() {  # name path [arguments of curl]
  curl -s -m 90 --noproxy '*' "http://${ADDRESS[$1]}:8008/$2" "${@:3}"
}
is() { rest "$1" "$2" -o /dev/null -w '%{http_code}'; }  # name role
sql() { "${CLEAN[@]}" "$postgres_bin/psql" -XAt -h "${ADDRESS[$1]}" -U postgres -c "$2"; }
members() {
  "${CLEAN[@]}" "${PATRONICTL[@]}" -c "$SCRATCH/a/patroni.yml" list -f json |
    jq -r 'map("\(.Member) \(.Role)") | join(", ")'
}
give_up() {
  tail -n 15 "$SCRATCH"/[ab].log
  exit 1
}

echo "== $("${PATRONI[@]}" --version), $("$postgres_bin/postgres" --version)"
start_patroni a
expect "a leads" 200 120 is a primary || give_up
sql a 'create table t as select 1 as n' >/dev/null
start_patroni b
expect "b follows" 200 120 is b replica || give_up
expect "and has the row" 1 60 sql b 'select count(*) from t'
expect "patronictl lists both" "a Leader, b Replica" 30 members
rest a config -X PATCH -d '{"postgresql": {"parameters": {"work_mem": "7MB"}}}' >/dev/null
expect "a change of configuration reaches b" 7MB 60 sql b 'show work_mem'

rest a switchover -d '{"leader": "a", "candidate": "b"}' >/dev/null
expect "b leads after a switchover" 200 120 is b primary || give_up
expect "and accepts a write" "INSERT 0 1" 30 sql b 'insert into t values (2)'
expect "a follows" 200 120 is a replica || give_up
expect "and has the write" 2 60 sql a 'select count(*) from t'

held=$(lock)
same "b holds the lock" b "${held%% *}"
kill_leader
sleep $((ttl + 5))  # A lease or session that is not renewed ends in this time.
expect "b has kept its lock" "$held" 0 lock
expect "and was never demoted" 0 0 grep -ci 'demot' "$SCRATCH/b.log"
restart_killed

stop b KILL
kill -QUIT "$(head -n 1 "$SCRATCH/b/data/postmaster.pid")"
killed_at=$SECONDS
expect "a leads after b was killed" 200 120 is a primary || give_up
# Patroni renews its lease every few seconds, and its session within a third of the ttl.
same "but not before b's lock ended" 1 $((SECONDS - killed_at >= ttl - 11))
expect "a accepts a write" "INSERT 0 1" 30 sql a 'insert into t values (3)'
expect "and has all rows" 3 0 sql a 'select count(*) from t'
[[ ${#FAILED[@]} -eq 0 ]]
