#!/usr/bin/env bash
# Kubernetes' own tests of its storage layer, k8s.io/apiserver/pkg/storage/etcd3. They start an etcd
# for each case; go/storage replaces that with a Conclave server. Arguments go to the test program,
# such as -test.run=Watch.
here=$(dirname "$0")
# shellcheck source=tests/compat/consumers/harness.sh
source "$here/harness.sh"
tests_in_package=73

# Cases run in parallel, and get only two free ports. So the other ports are made private by an
# address that is derived from the first one.
cat >"$SCRATCH/start-store" <<'SCRIPT'
own=127.1.$((STORE_PORT / 256)).$((STORE_PORT % 256))
exec "$CONCLAVE_BINARY" agent -server -bootstrap-expect 1 -node store -data-dir "$STORE_DIR" \
  -bind "$own" -client "$own" -log-level warn -etcd-port "$STORE_PORT" -hcl "
    addresses { etcd = \"127.0.0.1\" }
    etcd { progress_notify_interval = \"$STORE_PROGRESS\" }"
SCRIPT

log=$SCRATCH/tests.log
"${CLEAN[@]}" "CONCLAVE_BINARY=$CONCLAVE_BINARY" "TMPDIR=$SCRATCH" \
  "STORE_COMMAND=sh $SCRATCH/start-store" storage-tests -test.v -test.timeout 20m "$@" >"$log" 2>&1
same "the test program succeeds" 0 $? ||
  { grep -aE '^ *--- FAIL|^panic' "$log"; tail -n 5 "$log"; }
[[ $# -gt 0 ]] || expect "all $tests_in_package tests pass" $tests_in_package 0 \
  grep -ac '^--- PASS' "$log"
[[ ${#FAILED[@]} -eq 0 ]]
