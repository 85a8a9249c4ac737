#!/bin/sh
# Takes the arguments of Consul's image: a command of Conclave, or any other program. `agent` gets
# the image's directories. The agent itself reads CONSUL_LOCAL_CONFIG and CONSUL_*_INTERFACE.
set -euf

data=${CONSUL_DATA_DIR:-/consul/data}
config=${CONSUL_CONFIG_DIR:-/consul/config}

# The directory of the socket for health-check, which cannot know the agent's addresses and ports.
make_socket_directory() {
  for place in /tmp/conclave /dev/shm/conclave; do
    # shellcheck disable=SC2174  # The parent exists.
    if mkdir -p -m 700 $place 2>/dev/null && [ -w $place ]; then
      echo $place
      return
    fi
  done
}

is_dev() {
  for word in "$@"; do
    case $word in -dev | --dev | -dev=true | --dev=true) return 0 ;; esac
  done
  return 1
}

case ${1-} in
  # With the program's name before it, `agent` gets no directories, as in Consul's image.
  consul | conclave) shift ;;
  agent)
    shift
    # As in Consul, a development server keeps nothing.
    if ! is_dev "$@"; then set -- -data-dir="$data" "$@"; fi
    # shellcheck disable=SC2086  # Each has whole flags, such as -bind=10.0.0.1.
    set -- agent -config-dir="$config" ${CONSUL_BIND-} ${CONSUL_CLIENT-} "$@"
    ;;
  '' | -*) ;;
  # BusyBox has a `watch` too, so the commands of Conclave come first.
  *) if command -v "$1" >/dev/null && ! consul -h 2>&1 | grep -q "^ *$1 "; then exec "$@"; fi ;;
esac

sockets=
if [ "${1-}" = agent ]; then
  shift
  sockets=$(make_socket_directory)
  set -- agent ${sockets:+-http-socket="$sockets/http.sock"} "$@"
  # /tmp is read-only.
  if [ "$sockets" != /tmp/conclave ]; then export TMPDIR="${TMPDIR:-$data}"; fi
fi

# Started with `--user root`, it takes over the data directory and drops its privileges.
if [ "$(id -u)" = 0 ] &&
  [ -z "${CONSUL_DISABLE_PERM_MGMT+set}${CONSUL_ALLOW_PRIVILEGED_PORTS+set}" ]; then
  user=${CONSUL_UID:-100}
  group=${CONSUL_GID:-1000}
  for directory in "$data" $sockets; do
    mkdir -p "$directory"
    if [ "$(stat -c %u "$directory")" != "$user" ]; then chown -R "$user:$group" "$directory"; fi
  done
  # It enters no namespace: only this applet of BusyBox takes IDs that /etc/passwd lacks.
  HOME=/home/consul exec nsenter -F -S "$user" -G "$group" -- /bin/consul "$@"
fi
exec consul "$@"
