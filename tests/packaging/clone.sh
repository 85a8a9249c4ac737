# shellcheck shell=bash
# What the tests that build share: a copy of this repository in /source of the minimal Debian. They
# keep the machine's network for packages; the programs that they build run without it.
[[ -n ${IN_OWN_NETWORK-} ]] || IN_OWN_NETWORK=1 exec unshare --pid --mount-proc --kill-child "$0"
source "$(dirname "${BASH_SOURCE[0]}")/main_job.sh"
source tests/packaging/debian_tree.sh

mount --rbind /dev "$TREE/dev"
mkdir "$TREE/source"
git ls-files --cached --others --exclude-standard | tar -cf - -T - | tar -C "$TREE/source" -xf -
# For a registry behind a proxy.
cp /etc/ssl/certs/ca-certificates.crt "$TREE/host-cas.pem"
PLAIN+=(HOME=/root NODE_EXTRA_CA_CERTS=/host-cas.pem)

# shellcheck disable=SC2034  # The tests use it.
WITHOUT_NETWORK=(unshare --net sh -c 'ip link set lo up && exec "$@"' sh
  chroot "$TREE" "${PLAIN[@]}")

# Like `succeeds`, and prints the minutes.
timed() {  # what command...
  local began=$SECONDS
  succeeds "$@" || return
  printf '     %d:%02d minutes\n' $(((SECONDS - began) / 60)) $(((SECONDS - began) % 60))
}
