#!/usr/bin/env bash
# What happens beside the guide, on minimal hosts with systemd and without D-Bus. Host 5 begins as a
# single server: setup in the sandbox, an upgrade, a backup mount that breaks, and a reinstallation.
# Hosts 1 to 4 are the guide's cluster: an application, a timer, root on the agent, a new address,
# and a dead server that host 5 replaces. A failed step does not stop the others.
source "$(dirname "$0")/main_job.sh"
source tests/packaging/hosts.sh

UNITS=/etc/systemd/system
DROP_INS=$UNITS/conclave-server.service.d
BACKUPS=/mnt/nas/conclave
DATA='/srv/100% data/conclave'

write() { on "$1" install -D -m "${3-644}" /dev/null "$2" && cat >"$WORK/host$1$2"; }  # number path
install_package() { on "$1" sh -c 'apt-get install -y /build/packages/conclave_*.deb' </dev/null; }
property() { on "$1" systemctl show -P "$2" "${3-conclave-server}"; }
says() { "${@:2}" 2>&1 | grep -oF -- "$1" | head -1; }  # text command...
expect_text() { expect "$1" "$2" "$3" says "$2" "${@:4}"; }  # what text seconds command...
code_of() { if "$@" &>"$SCRATCH/last.log"; then echo 0; else tail -n 4 "$SCRATCH/last.log"; fi; }
soon() { expect "$1" 0 90 code_of "${@:2}"; }  # what command...

# Today's program with the configuration, the units and the maintainer scripts of release 0.5.0.
make_old_package() {
  local tree=$SCRATCH/old release name
  release=$(sed -n 's/^0.5.0 //p' scripts/releases.txt):packaging
  dpkg-deb --raw-extract build/packages/conclave_*.deb "$tree"
  for name in conffiles postinst prerm postrm; do
    git show "$release/debian/$name" >"$tree/DEBIAN/$name"
  done
  git show "$release/config/conclave.hcl" >"$tree/etc/conclave/conclave.hcl"
  git show "$release/systemd/conclave-server.service" \
    >"$tree/usr/lib/systemd/system/conclave-server.service"
  sed -i 's/^Version:.*/Version: 0.5.0/' "$tree/DEBIAN/control"
  dpkg-deb -Znone --build "$tree" "$WORK/export/old.deb"
}

# The mount fails while /export/offline exists.
add_nas() {  # number
  mkdir -p "$WORK/export/nas"
  write "$1" $UNITS/nas.service <<<$'[Service]\nType=oneshot\nExecStart=test ! -e /export/offline'
  write "$1" /etc/fstab <<<'/export/nas /mnt/nas none bind,nofail,x-systemd.requires=nas.service'
  on "$1" sh -c 'systemctl daemon-reload && systemctl start mnt-nas.mount'
}

files_of_host5() {
  on 5 find /etc/conclave $UNITS /run/systemd/system /var/lib/conclave /srv /root /mnt | sort
}
init_refuses() {  # what text settings [flags]
  local before
  write 5 /etc/conclave/own.hcl "${MODE-644}" <<<"$3"
  before=$(files_of_host5)
  succeeds "init refuses $1" fails_with "$2" manage 5 cluster init "${@:4}"
  same "it has changed nothing" "" "$(diff <(echo "$before") <(files_of_host5))"
}

setup_in_the_sandbox() {
  local bucket='s3://bucket?endpoint=http://127.0.0.1:9&region=us-east-1'
  write 5 $DROP_INS/keys.conf <<<$'[Service]\nEnvironmentFile=/etc/default/%N'
  init_refuses "a unit that cannot start" "journalctl -u conclave-trial" ''
  write 5 /etc/default/conclave-server <<<AWS_EC2_METADATA_DISABLED=true
  MODE=600 init_refuses "a file that only root can read" "own.hcl: Permission denied" ''
  init_refuses "a low port" "port 53: Permission denied" 'ports { dns = 53 }'
  init_refuses "a hidden data directory" "data_dir: write to /home" 'data_dir = "/home"'
  init_refuses "a read-only path" "Read-only file system" \
    'data_dir = "/srv/new/data" pid_file = "/srv/pid"'
  init_refuses "root's directory" "chown conclave: /mnt/nas" '' -backup file:///mnt/nas
  init_refuses "backups in /tmp" "deletes the files" '' -backup file:///tmp/backups
  write 5 /root/.aws/credentials <<<$'[default]\naws_access_key_id=a\naws_secret_access_key=b'
  init_refuses "root's keys" "no credentials" '' -backup "$bucket"
  succeeds "it says where they go" grep /var/lib/conclave/.aws/credentials "$SCRATCH/failure"
  on 5 install -D -o conclave /root/.aws/credentials /var/lib/conclave/.aws/credentials
  init_refuses "a closed port, with the service's keys" "refused" '' -backup "$bucket"

  write 5 $DROP_INS/dns.conf <<'END'
[Service]
PrivateUsers=no
CapabilityBoundingSet=CAP_NET_BIND_SERVICE
AmbientCapabilities=CAP_NET_BIND_SERVICE
END
  write 5 /etc/conclave/own.hcl <<<'ports { dns = 53 }'
  on 5 sed -i "s|^data_dir.*|data_dir = \"$DATA\"|" /etc/conclave/conclave.hcl
  succeeds "init with a drop-in, another data_dir and a mount" \
    manage 5 cluster init -backup file://$BACKUPS || return
  succeeds "the data is there" on 5 test -d "$DATA/raft"
  succeeds "root needs no token" manage 5 kv put a 1
  expect_text "init again" unchanged 0 manage 5 cluster init -backup file://$BACKUPS
  on 5 rm $DROP_INS/{dns,keys}.conf /etc/conclave/own.hcl
}

single() { on 5 env "CONCLAVE_DATA_DIR=$DATA" conclave "$@"; }

upgrade() {
  printf '[Unit]\nRequiresMountsFor=%s\n[Service]\nReadWritePaths=-%s\n' $BACKUPS $BACKUPS |
    write 5 $DROP_INS/cluster-backups.conf
  on 5 systemctl daemon-reload
  expect_text "the drop-in of 0.5.0 requires the mount" mnt-nas.mount 0 property 5 Requires
  succeeds "an upgrade asks nothing about the edited conclave.hcl" install_package 5
  succeeds "it keeps that file" on 5 grep -F "$DATA" /etc/conclave/conclave.hcl
  same "it repairs the drop-in" "" "$(says mnt-nas.mount property 5 Requires)"
  soon "backups go on" single backup now
}

has_new_backup() {
  single kv put a "$SECONDS" && single backup now &&
    find "$WORK/export/nas" -type f -newer "$SCRATCH/mounted" | grep .
}
mount_returns() {
  local before
  before=$(property 5 MainPID)
  touch "$SCRATCH/mounted"
  on 5 systemctl start mnt-nas.mount
  soon "backups resume when it returns" has_new_backup
  same "without a restart" "$before" "$(property 5 MainPID)"
}
restarts() {  # when
  succeeds "the server restarts $1" on 5 timeout 60 systemctl restart conclave-server
  soon "it serves" single kv put a 1
}

failed_backup_mount() {
  on 5 systemctl stop mnt-nas.mount
  succeeds "the server outlives its backup mount" single kv put a 1
  succeeds "backups fail" fails_with /mnt/nas single backup now
  expect_text "journalctl -p warning shows that" /mnt/nas 30 \
    on 5 journalctl -u conclave-server -p warning
  same "and no information" "" "$(says '[INFO]' on 5 journalctl -u conclave-server -p warning)"
  mount_returns

  touch "$WORK/export/offline"
  power_off 5
  power_on 5
  same "the mount is missing after a boot" inactive "$(property 5 ActiveState mnt-nas.mount)"
  soon "the server serves" single kv put a 1
  rm "$WORK/export/offline"
  mount_returns

  # A FUSE mount without a daemon hangs while its descriptor is open, and fails afterwards.
  on 5 systemctl stop mnt-nas.mount
  {
    succeeds "a mount hangs" on 5 mount -i -c -n -t fuse \
      -o fd=7,rootmode=40000,user_id=0,group_id=0,allow_other nas /mnt/nas
    restarts "while it hangs"
    # The kernel may delay its exit until the mount answers.
    manage 5 cluster init -timeout 3s -backup /mnt/nas/other &>"$SCRATCH/hung.log" 7>&- &
    expect_text "init gives up on it" "does not answer" 60 cat "$SCRATCH/hung.log"
  } 7<>/dev/fuse
  wait $!
  restarts "while it fails"
  on 5 umount --lazy /mnt/nas
  expect "it is unmounted" inactive 30 property 5 ActiveState mnt-nas.mount
  mount_returns
}

reinstall() {
  succeeds "the package is removed" on 5 apt-get remove -y conclave
  same "the server has stopped" 0 "$(property 5 MainPID)"
  succeeds "it is installed again" install_package 5
  same "its unit" "enabled active" "$(property 5 UnitFileState) $(property 5 ActiveState)"
  soon "it has its data" single kv get a
}

purge() {
  succeeds "the package is purged" on 5 apt-get purge -y conclave
  same "what stays of its units" "" "$(on 5 find $UNITS -name 'conclave*')"
}

join_cluster() {  # number flags...
  manage 1 cluster join-token "${@:2}" |
    manage "$1" cluster join "${@:2}" &>"$SCRATCH/join$1.log" ||
    { cat "$SCRATCH/join$1.log"; return 1; }
}

set_up_cluster() {
  local n
  for n in 1 2 3 4; do succeeds "host$n has the package" install_package $n; done
  succeeds "an upgrade renews an unedited conclave.hcl" \
    cmp packaging/config/conclave.hcl "$WORK/host1/etc/conclave/conclave.hcl"
  for n in 1 2 3; do add_nas $n; done
  for n in 1 2 4; do
    succeeds "host$n starts a server before setup" on $n systemctl enable --now conclave-server
  done
  succeeds "init takes it over" manage 1 cluster init -backup /mnt/nas/cluster || return
  succeeds "so does join -server" join_cluster 2 -server
  succeeds "a third server joins" join_cluster 3 -server
  expect_text "it ends with doctor's verdict" "No problems found: 3 servers" 0 \
    cat "$SCRATCH/join3.log"
  succeeds "join makes an agent of a blank server" join_cluster 4 || return
  expect_text "it ends with doctor's verdict" "No problems found" 0 cat "$SCRATCH/join4.log"
  same "its other unit" "disabled 0" "$(property 4 UnitFileState) $(property 4 MainPID)"
  return 0
}

add_user() {  # number name
  on "$1" useradd --system "$2"
  manage 1 acl token app "$2" -out "/export/$2.token" >/dev/null
  on "$1" install -m 600 -o "$2" "/export/$2.token" /etc/
}
healthy_shops() {
  HOST=host1 pick 'map(if .Service.Address == "" then .Node else .Service end | .Address) | .[]' \
    'health/service/shop?passing'
}

application() {
  add_user 4 shop
  write 4 /srv/shop/index.html <<<open
  write 4 $UNITS/shop.service <<'END'
[Unit]
After=conclave-agent.service
[Service]
User=shop
Environment=CONCLAVE_HTTP_TOKEN_FILE=/etc/shop.token
ExecStart=conclave run -service shop -port 8080 -check-http / -- \
  busybox httpd -f -p 8080 -h /srv/shop
KillMode=mixed
[Install]
WantedBy=multi-user.target
END
  succeeds "an ordinary user's application starts" on 4 systemctl enable --now shop
  expect "another host finds it" 10.0.0.4 60 healthy_shops
}

start_timers() {
  local n
  install -m 666 /dev/null "$WORK/export/runs"
  for n in 2 4; do
    add_user $n report
    write $n $UNITS/report.service <<'END'
[Service]
Type=oneshot
User=report
Environment=CONCLAVE_HTTP_TOKEN_FILE=/etc/report.token
ExecStart=conclave lock -fair report/run -- sh -c 'exec >>/export/runs; echo %H; sleep 2; echo %H'
END
    write $n $UNITS/report.timer <<<$'[Timer]\nOnCalendar=*:*:0/5\nAccuracySec=1ms'
    on $n systemctl start report.timer
  done
}
has_run_twice() { [[ $(grep -c "host$1" "$WORK/export/runs") -ge 4 ]]; }

timer_under_a_lock() {
  local n
  start_timers
  for n in 2 4; do soon "host$n's timer runs under the lock" has_run_twice $n; done
  for n in 2 4; do on $n systemctl stop report.timer; done
  same "runs that overlapped" "" "$(paste - - <"$WORK/export/runs" | awk 'NF == 2 && $1 != $2')"
}

root_on_the_agent() {
  succeeds "root's doctor on the agent" manage 4 doctor
  succeeds "root's reload" manage 4 reload
  succeeds "root's maint" manage 4 maint -enable -reason kernel
  expect "the application is out of traffic" "" 30 healthy_shops
  on 4 systemctl restart conclave-agent
  expect_text "maintenance outlasts a restart" kernel 30 manage 4 maint
  succeeds "root ends it" manage 4 maint -disable
  expect "the application is back" 10.0.0.4 60 healthy_shops
  succeeds "root gains nothing beyond its node" fails_with ermission manage 4 kv put a 1
}

new_addresses() {
  power_off 4
  power_on 4 10.0.0.44
  expect "the application is at the agent's new address" 10.0.0.44 90 healthy_shops
  same "it answers there" open "$(curl -sS -m 20 --noproxy '*' http://10.0.0.44:8080/)"
  power_off 2
  power_on 2 10.0.0.22
  expect_text "a server is at its new address" 10.0.0.22:8300 90 manage 1 operator raft list-peers
  soon "its doctor finds no problem" manage 2 doctor
}

replace_server() {
  manage 1 operator autopilot set-config -cleanup-dead-servers=false >/dev/null
  power_off 3 KILL
  soon "the cluster outlives a server" manage 1 kv put a replaced
  succeeds "host5 has the package" install_package 5
  on 5 mount -o remount,bind,ro /mnt/nas
  succeeds "it joins, although its backup mount is read-only" join_cluster 5 -server || return
  expect_text "join warns of that" "cannot make backups" 0 cat "$SCRATCH/join5.log"
  expect_text "join names the dead server" host3 0 cat "$SCRATCH/join5.log"
  on 5 systemctl restart mnt-nas.mount
  succeeds "the dead server is removed" manage 1 force-leave -prune host3
  expect_text "all is well" "No problems found: 3 servers" 120 manage 5 doctor
  same "the new server has the data" replaced "$(manage 5 kv get -stale a)"
  same "the application is still served" 10.0.0.44 "$(healthy_shops)"
}

inside apt-get install -y -qq systemd-sysv busybox &>/dev/null
boot_hosts 1 2 3 4 5
succeeds "a package as of 0.5.0 is made" make_old_package
for n in 1 5; do succeeds "host$n has it" on $n apt-get install -y /export/old.deb; done
add_nas 5
if setup_in_the_sandbox; then
  upgrade
  failed_backup_mount
  reinstall
fi
purge
if set_up_cluster; then
  application
  timer_under_a_lock
  root_on_the_agent
  new_addresses
  replace_server
fi
show_logs
passed
