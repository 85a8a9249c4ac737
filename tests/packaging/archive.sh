#!/usr/bin/env bash
# The archive in a root that holds nothing else: no libraries, no shell, no /proc.
source "$(dirname "$0")/main_job.sh"

EMPTY=$WORK/root
archive=$(echo build/packages/conclave_*_linux_"$(dpkg --print-architecture)".tar.gz)
mkdir -p "$EMPTY"
tar -C "$EMPTY" --strip-components=1 -xzf "$archive"
succeeds "the checksum" env -C build/packages sha256sum --check "${archive##*/}.sha256"

cli() { env -i /usr/sbin/chroot "$EMPTY" /bin/conclave "$@"; }
start() {
  env -i /usr/sbin/chroot "$EMPTY" /bin/conclave agent -server -bootstrap -bind=127.0.0.1 -node=s1 \
    -data-dir=/data -ui -enable-script-checks -config-dir=/config >>"$SCRATCH/s1.log" 2>&1 &
  PID[s1]=$!
}
restart() { stop s1; start; }
check() { http agent/check/register -X PUT -d "{\"Name\": \"$1\", \"Interval\": \"1s\", $2}"; }
state_of() { pick ".$1.Status" agent/checks; }

same "it runs in an empty root" Conclave "$(cli version | grep -o -m1 '^Conclave')"

# What every container runtime adds. Without /etc/nsswitch.conf, and with Red Hat's place for CAs.
mkdir -p "$EMPTY"/{config,dev,etc/pki/tls/certs}
mknod -m 666 "$EMPTY/dev/null" c 1 3
echo '127.0.0.1 localhost' >"$EMPTY/etc/hosts"
echo 'nameserver 127.0.0.53' >"$EMPTY/etc/resolv.conf"
dnsmasq --keep-in-foreground --conf-file=/dev/null --pid-file --no-resolv --no-hosts \
  --bind-interfaces --listen-address=127.0.0.53 --host-record=web.example,127.0.0.1 &
PID[dns]=$!
cli tls ca create >/dev/null
cli tls cert create -server -additional-dnsname=web.example >/dev/null
cp "$EMPTY/consul-agent-ca.pem" "$EMPTY/etc/pki/tls/certs/ca-bundle.crt"
echo 'ports { https = 8501 } tls { https { cert_file = "/dc1-server-consul-0.pem"
  key_file = "/dc1-server-consul-0-key.pem" } }' >"$EMPTY/config/tls.hcl"

start
main_job /bin/conclave
check https '"HTTP": "https://web.example:8501/v1/agent/live"'
expect "a name from DNS, and the system's CAs" passing 30 state_of https
check script '"Args": ["/bin/conclave", "version"]'
expect "a script check" passing 30 state_of script

children() { pgrep -c -r S,R -f 'lib/conclave/conclave monitor$'; }
env -i /usr/sbin/chroot "$EMPTY" /bin/conclave lock -fair watched -- /bin/conclave monitor \
  >/dev/null &
PID[lock]=$!
expect "a command holds a lock" 1 30 children
stop lock KILL
expect "the watchdog ends it when \`lock\` is killed" 0 30 children
stop s1

unprivileged() {
  env -i /usr/sbin/chroot --userspec=65534:65534 "$EMPTY" /bin/conclave agent -server -bootstrap \
    -bind=127.0.0.1 -node=s2 -data-dir=/open/data -dns-port=53
}
mkdir -m 777 "$EMPTY/open"
stop dns
same "a user cannot bind port 53" 1 "$(unprivileged 2>&1 | grep -ci 'permission denied')"
setcap cap_net_bind_service=+ep "$EMPTY/bin/conclave"
unprivileged >>"$SCRATCH/s2.log" 2>&1 &
PID[s2]=$!
expect "after setcap it can" 127.0.0.1 60 dig +short @127.0.0.1 s2.node.consul

# The root has no other copy of them, so the loader would complain.
echo librt.so.1 libdl.so.2 libpthread.so.0 libutil.so.1 >"$EMPTY/etc/ld.so.preload"
same "preloaded libraries find all parts of glibc" "" "$(cli version 2>&1 >/dev/null)"
passed
