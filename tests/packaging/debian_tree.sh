# shellcheck shell=bash
# The minimal Debian in $WORK/tree: entered with chroot, or booted with a network of its own.

TREE=$WORK/tree
PLAIN=(/usr/bin/env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
  DEBIAN_FRONTEND=noninteractive)
mount -t proc proc "$TREE/proc"

inside() { chroot "$TREE" "${PLAIN[@]}" "$@"; }
mode_of() { inside stat -c '%U:%G %a' "$1"; }

# HOST names the booted system that these functions enter.
HOST=systemd
init_pid() { pgrep -P "${PID[$HOST]}"; }
booted() { nsenter --target "$(init_pid)" --all "${PLAIN[@]}" "$@"; }
beside() { nsenter --target "$(init_pid)" --net "$@"; }
cli() { booted conclave "$@"; }
admin_token() { booted cat /var/lib/conclave/security/admin-token; }
restart() { booted systemctl restart conclave-server; }

# Systemd wants a hierarchy of control groups; not every machine has the one that it needs.
start_systemd() {  # tree [flags of systemd-nspawn]
  # shellcheck disable=SC2016  # The inner shell expands it.
  SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 unshare --mount bash -c '
    umount -R /sys/fs/cgroup
    mount -t cgroup2 none /sys/fs/cgroup
    mkdir -p "/sys/fs/cgroup/$1" /run/systemd/nspawn
    echo $$ >"/sys/fs/cgroup/$1/cgroup.procs"
    mount -t tmpfs none /run/systemd/nspawn
    exec systemd-nspawn --directory="$0" --private-network --boot --register=no --keep-unit \
      --link-journal=no --console=pipe "${@:2}"' "$1" "conclave-${0##*/}-$HOST" "${@:2}" \
    &>"$SCRATCH/$HOST.log" &
  PID["$HOST"]=$!
}

await_systemd() {
  expect "$HOST runs" active 60 booted systemctl is-active multi-user.target ||
    { tail "$SCRATCH/$HOST.log"; exit 1; }
}

boot() {
  inside apt-get install -y -qq systemd-sysv >/dev/null 2>&1
  umount "$TREE/proc"
  start_systemd "$TREE"
  await_systemd
  # A host has a private address.
  beside ip link add eth0 type veth peer name eth1
  beside ip address add 10.0.0.1/24 dev eth0
  beside ip link set eth0 up
  beside ip link set eth1 up
  echo '127.0.0.1 localhost' >"$TREE/etc/hosts"
}

shut_down() {
  booted systemctl poweroff 2>/dev/null  # It misses a bus, and does it all the same.
  wait "${PID[systemd]}"
  unset 'PID[systemd]'
  mount -t proc proc "$TREE/proc"
}
