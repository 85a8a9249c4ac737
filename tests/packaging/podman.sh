# shellcheck shell=bash
# A Podman that keeps everything in $WORK, and works inside another container or a small VM.

mount -t tmpfs none /run
mkdir -p "$WORK/lib" /var/lib/containers
mount --bind "$WORK/lib" /var/lib/containers
export CONTAINERS_CONF=$WORK/containers.conf CONTAINERS_STORAGE_CONF=$WORK/storage.conf
# There is no systemd to schedule health checks, so the tests run them.
export DISABLE_HC_SYSTEMD=true
cat >"$CONTAINERS_CONF" <<END
[containers]
default_ulimits = ["nofile=$(ulimit -Hn):$(ulimit -Hn)", "nproc=1024:1024"]
log_driver = "k8s-file"
http_proxy = false
[network]
network_backend = "netavark"
network_config_dir = "$WORK/networks"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
END
cat >"$CONTAINERS_STORAGE_CONF" <<END
[storage]
driver = "vfs"
runroot = "/run/containers"
graphroot = "/var/lib/containers/storage"
END
# For scripts/image: `podman build` does not read default_ulimits.
mkdir "$WORK/bin"
cat >"$WORK/bin/podman" <<END
#!/bin/sh
[ "\$1" != build ] ||
  { shift; set -- build --ulimit nofile=1024:1024 --ulimit nproc=1024:1024 "\$@"; }
exec $(command -v podman) "\$@"
END
chmod +x "$WORK/bin/podman"
PATH=$WORK/bin:$PATH

# Builds an image of this name, which differs from the image under test only by a label.
build_next() {
  printf 'FROM conclave\nLABEL next=yes\n' |
    podman build --quiet --format docker --tag "$1" --file - "$WORK/bin" >/dev/null
}

# Writes 1, 2, 3, ... until stop_writing, with no retries. The command gets the number appended.
start_writing() {  # command...
  rm -f "$WORK/enough"
  (
    for ((n = 1; n < 100000; n++)); do
      if [[ -e $WORK/enough ]]; then break; fi
      printf '%s\n' "$("$@" "$n" 2>&1)"
    done >"$WORK/writes"
  ) &
  PID['writer']=$!
}
stop_writing() {
  touch "$WORK/enough"
  wait "${PID['writer']}"
  unset 'PID[writer]'
  WRITES=$(wc -l <"$WORK/writes")
  same "failures among $WRITES writes" "" "$(grep -vx true "$WORK/writes" | sort | uniq -c)"
}
