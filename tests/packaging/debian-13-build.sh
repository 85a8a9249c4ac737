#!/usr/bin/env bash
# scripts/deps, scripts/run and scripts/package in a bare Debian 13.
source "$(dirname "$0")/clone.sh"

without_network() {  # name command...
  "${WITHOUT_NETWORK[@]}" "${@:2}" >>"$SCRATCH/$1.log" 2>&1 &
  PID[$1]=$!
}
beside() { nsenter --target "${PID[s1]}" --net "$@"; }
cli() { beside chroot "$TREE" "${PLAIN[@]}" conclave "$@"; }
start() { without_network s1 conclave agent -server -bootstrap -bind=127.0.0.1 -data-dir=/d -ui; }
restart() { stop s1; start; }

succeeds "scripts/run builds" inside /source/scripts/run -help || exit
without_network s1 /source/scripts/run
expect "scripts/run serves" ok 120 http agent/ready
stop s1

succeeds "scripts/package" inside /source/scripts/package || exit
succeeds "installed" inside sh -c 'apt-get install -y /source/build/packages/conclave_*.deb'
succeeds "its archive runs on this machine" sh -c "cd '$WORK' &&
  tar -xzf tree/source/build/packages/*.tar.gz && conclave_*/bin/conclave version"
echo '127.0.0.1 localhost' >"$TREE/etc/hosts"
start
main_job conclave
passed
