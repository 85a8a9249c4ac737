#!/usr/bin/env bash
# The archive for arm64, under qemu-user.
# In a user namespace, so that the emulator is registered only for this test (Linux 6.7 or later).
[[ -n ${IN_OWN_NETWORK-} ]] || IN_OWN_NETWORK=1 exec unshare --user --map-root-user --net --pid \
  --mount-proc --kill-child "$0"
source "$(dirname "$0")/main_job.sh"

mount -t binfmt_misc none /proc/sys/fs/binfmt_misc || exit
grep -v '^#' /usr/lib/binfmt.d/qemu-aarch64.conf >/proc/sys/fs/binfmt_misc/register
tar -C "$WORK" --strip-components=1 -xzf build/packages/conclave_*_linux_arm64.tar.gz
same "the program's architecture" AArch64 \
  "$(readelf --file-header "$WORK/lib/conclave/conclave" | grep -o AArch64)"

cli() { "${CLEAN[@]}" "$WORK/bin/conclave" "$@"; }
start() {
  "${CLEAN[@]}" "$1" agent -server -bootstrap -bind=127.0.0.1 -node=s1 -data-dir="$WORK/data" -ui \
    >>"$SCRATCH/s1.log" 2>&1 &
  PID[s1]=$!
}
restart() { stop s1 KILL; start "$WORK/bin/conclave"; }

start "$WORK/bin/conclave"
main_job "$WORK/bin/conclave"
stop s1
start "$CONCLAVE_BINARY"
expect "this machine's build opens its data" yes 60 http 'kv/done?raw'
passed
