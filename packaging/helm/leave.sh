# shellcheck shell=sh
# The preStop hook of a server. If the StatefulSet has shrunk, the surplus servers leave the quorum,
# highest ordinal first. The others wait for that, because Kubernetes updates one of them at the
# same time. A restart, an eviction, an uninstall and scaling to zero change nothing.
# If it fails, the pod gets the event FailedPreStopHook, and the kubelet logs its output.

deadline=$(($(date +%s) + 90))
export CONSUL_HTTP_TOKEN="$MANAGEMENT_TOKEN"
set_name=${NODE%-*}
own=${NODE##*-}

# Prints nothing if the StatefulSet is gone or has no replicas.
replicas() {
  host=$KUBERNETES_SERVICE_HOST
  case $host in *:*) host="[$host]" ;; esac
  path=apis/apps/v1/namespaces/$(cat /consul/kubernetes/namespace)/statefulsets/$set_name/scale
  answer=$(echo "Authorization: Bearer $(cat /consul/kubernetes/token)" |
    curl -sS --noproxy '*' -m 5 --retry 3 --retry-connrefused -H @- \
      --cacert /consul/kubernetes/ca.crt "https://$host:$KUBERNETES_SERVICE_PORT/$path") || return
  echo "$answer" | jq -s 'last | if .kind == "Scale" then .spec.replicas | select(. > 0)
    elif .code == 404 then empty else error(.message) end'
}

# Prints the ordinal and ID of each surplus server in the quorum, highest first.
surplus() {
  peers=$(conclave operator raft list-peers -stale) || return
  echo "$peers" | awk -v prefix="$set_name-" -v wanted="$wanted" 'index($1, prefix) == 1 {
      ordinal = substr($1, length(prefix) + 1)
      if (ordinal ~ /^[0-9]+$/ && ordinal + 0 >= wanted + 0) print ordinal, $2
    }' | sort -rn
}

# A server that is down cannot run this hook, so the others remove it.
remove_if_down() {  # ordinal id
  members=$(conclave members) || return
  case $(echo "$members" | awk -v name="$set_name-$1" '$1 == name { print $3 }') in
    failed) conclave force-leave "$set_name-$1" ;;
    '') conclave operator raft remove-peer -id="$2" ;;
  esac
}

# Succeeds when this server may stop.
step() {
  list=$(surplus) || return
  echo "$list" | while read -r ordinal id; do
    if [ -n "$id" ] && [ "$ordinal" != "$own" ]; then remove_if_down "$ordinal" "$id"; fi
  done
  if [ "$own" -lt "$wanted" ]; then
    [ -z "$list" ]
  else
    highest=${list%% *}
    [ "${highest:-0}" -le "$own" ] && conclave leave
  fi
}

# Gives Services time to stop sending new connections.
sleep 5
wanted=$(replicas) || { echo "Cannot read the replicas, so $NODE stays in the quorum."; exit 1; }
[ -n "$wanted" ] || exit 0
until said=$(step 2>&1); do
  # Waiting does not help if the token has been revoked.
  case $said in *'response code: 403'*) deadline=0 ;; esac
  if [ "$(date +%s)" -ge $deadline ]; then
    echo "Surplus servers may still be in the quorum. $said"
    exit 1
  fi
  sleep 1
done
