#!/usr/bin/env bash
# The four tasks of the README, as printed, from a fresh clone in a bare Debian 12 under systemd.
# Then the optimised package upgrades the README's.
source "$(dirname "$0")/clone.sh"

blocks() { sed -n '/^```'"$1"'$/,/^```$/{/^```/!p}' README.md; }  # language
without_fences() { sed -E 's/token [0-9]+$/token N/'; }
in_clone() { booted env --chdir /source bash -euo pipefail -c "$1"; }
version() { booted dpkg-query -W -f='${Version}' conclave; }

# The booted system has no network, so the scripts install and build before.
timed "scripts/run builds" inside /source/scripts/run -help || exit
timed "the tools for packages" inside /source/scripts/deps package || exit
umount --lazy "$TREE/dev"
boot

succeeds "scripts/run" booted systemd-run --unit=trial --setenv=HOME=/root /source/scripts/run
expect "scripts/run serves" ok 120 http agent/ready || exit
same "register, lock and scrape" "$(blocks console | grep -v '^\$ ' | without_fences)" \
  "$(in_clone "$(blocks console | sed -n 's/^\$ //p')" 2>&1 | without_fences)"
booted systemctl stop trial

timed "run it under systemd" in_clone "$(blocks sh)" || exit
same "the README's output" active "$(tail -n 1 "$SCRATCH/command.log")"
same "the package says that it is unoptimised" unoptimised "$(version | cut -d '~' -f 2)"
HTTP_TOKEN=$(admin_token)
main_job conclave

before=$(booted systemctl show -P MainPID conclave-server)
succeeds "upgraded" booted sh -c 'apt-get install -y /build/packages/conclave_*.deb'
same "the version" "$(dpkg-deb --field build/packages/conclave_*.deb Version)" "$(version)"
succeeds "restarted" test "$(booted systemctl show -P MainPID conclave-server)" != "$before"
expect "read after the upgrade" yes 60 http 'kv/done?raw'
shut_down
passed
