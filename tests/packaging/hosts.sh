# shellcheck shell=bash
# Copies of the minimal Debian, booted on a bridge inside the test's network namespace. Host N is
# hostN at 10.0.0.N, and the test itself is 10.0.0.9. All hosts see $WORK/export as /export.
source tests/packaging/debian_tree.sh

on() { HOST=host$1 booted "${@:2}"; }  # number command...
manage() { on "$1" conclave "${@:2}"; }
fails_with() {  # text command...
  if ! "${@:2}" &>"$SCRATCH/failure" && grep -F -- "$1" "$SCRATCH/failure"; then return; fi
  cat "$SCRATCH/failure"
  return 1
}

# As with DHCP, the address arrives during the boot, and network-online.target waits for it.
add_network_unit() {
  cat >"$TREE/etc/systemd/system/address.service" <<'END'
[Unit]
Before=network-online.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -c 'touch /run/wants-address; until grep -q eth0 /proc/net/route; do sleep 0.2; done'
[Install]
WantedBy=multi-user.target
END
  inside systemctl --quiet enable address.service
}

plug_in() {  # address
  expect "$HOST boots" /run/wants-address 60 booted ls /run/wants-address || exit
  ip link add "to-$HOST" master lan up type veth peer name eth0 netns "$(init_pid)"
  beside ip link set eth0 address "02:00:00:00:00:${HOST#host}"
  beside ip address add "$1/24" dev eth0
  beside ip link set eth0 up
}

power_on() {  # number [address]
  local HOST=host$1
  start_systemd "$WORK/$HOST" --bind="$WORK/export:/export"
  plug_in "${2-10.0.0.$1}"
  await_systemd
}

power_off() {  # number [signal]: systemd shuts down on SIGRTMIN+4; KILL is a power cut
  local HOST=host$1
  kill -s "${2-RTMIN+4}" "$(init_pid)"
  wait "${PID[$HOST]}"
  unset "PID[$HOST]"
  ip link delete "to-$HOST" 2>/dev/null || true
}

boot_hosts() {  # number...
  local n
  add_network_unit
  umount "$TREE/proc"
  rm -f "$TREE/var/lib/dbus/machine-id"
  : >"$TREE/etc/machine-id"
  : >"$TREE/etc/resolv.conf"
  mkdir -p "$WORK/export"
  ip link add lan type bridge
  ip address add 10.0.0.9/24 dev lan
  ip link set lan up
  for n in "$@"; do
    cp -a --reflink=auto "$TREE" "$WORK/host$n"
    echo "host$n" >"$WORK/host$n/etc/hostname"
    echo "127.0.0.1 localhost host$n" >"$WORK/host$n/etc/hosts"
    power_on "$n"
  done
}

show_logs() {
  local HOST
  for HOST in "${!PID[@]}"; do
    [[ $HOST == host* ]] || continue
    booted journalctl --no-pager -o short-precise >"$SCRATCH/journal-$HOST.log"
    passed || booted journalctl --no-pager -o cat -n 8 -u 'conclave-*'
  done
}
