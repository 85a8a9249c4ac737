#!/usr/bin/env bash
# A real kube-apiserver keeps its objects in Conclave. Arguments select among the parts:
#
#   single     objects, pages, watches, custom resources, leases and compaction, on one server
#   failover   the same on three servers, whose leader is killed while a watch is open
#   moving     from a real etcd to Conclave with TLS, and back
here=$(dirname "$0")
# shellcheck source=tests/compat/consumers/harness.sh
source "$here/harness.sh"
# shellcheck source=tests/compat/consumers/etcd_servers.sh
source "$here/etcd_servers.sh"
# shellcheck source=tests/compat/consumers/kube_apiserver.sh
source "$here/kube_apiserver.sh"

names='[.items[].metadata.name] | join(" ")'
metric() {  # pattern
  kube /metrics |
    awk -v line="$1" '$0 ~ line { sum += $NF } END { print (sum > 0 ? "some" : "none") }'
}

check_writes() {
  local n writers=()
  create_thirty_maps
  same "30 objects, listed by kubectl in pages" 30 \
    "$(kubectl get configmaps --chunk-size 4 -o name | wc -l)"
  same "a selector with pages" 15 \
    "$(kubectl get configmaps -l half=1 --chunk-size 4 -o name | wc -l)"
  same "a second creation is refused" AlreadyExists "$(create_map m01 again | jq -r .reason)"
  ask '.data.v = "new"' "$MAPS/m01" >"$KUBE/update"
  same "an update" new "$(post "$MAPS/m01" "@$KUBE/update" -X PUT | jq -r .data.v)"
  sed -i 's/"new"/"newer"/' "$KUBE/update"
  same "an update of an old version is refused" Conflict \
    "$(post "$MAPS/m01" "@$KUBE/update" -X PUT | jq -r .reason)"
  for n in {1..8}; do
    merge "$MAPS/m02" "{\"data\": {\"w$n\": \"x\"}}" &
    writers+=($!)
  done
  wait "${writers[@]}"
  expect "eight patches at once lose nothing" 9 0 ask '.data | length' "$MAPS/m02"
}

# Pages are those of one revision, whatever is written between them.
check_pages() {  # label name-to-delete
  local all page next seen from
  all=$(ask "$names" "$MAPS")
  page=$(kube "$MAPS?limit=7")
  from=$(jq -r .metadata.resourceVersion <<<"$page")
  same "$1: the first page says how many remain" $(($(wc -w <<<"$all") - 7)) \
    "$(jq .metadata.remainingItemCount <<<"$page")"
  kubectl delete configmap "$2" --wait=false >/dev/null
  create_map "z-$2" late >/dev/null
  seen=$(jq -r "$names" <<<"$page")
  for _ in {1..8}; do
    next=$(jq -r '.metadata.continue // ""' <<<"$page")
    [[ -n $next ]] || break
    page=$(kube "$MAPS?limit=7&continue=$next")
    seen+=" $(jq -r "$names" <<<"$page")"
  done
  same "$1: pages show the state of the first one" "$all" "$seen"
  expect "$1: a list at an exact revision" "$all" 0 \
    ask "$names" "$MAPS?resourceVersion=$from&resourceVersionMatch=Exact"
}

# With three servers, the leader is dead for all but the first change.
check_watches() {  # label
  local from changes="ADDED $1=1, MODIFIED $1=2, DELETED $1=2"
  from=$(version_of "$MAPS")
  watch_from "$MAPS" "$from"
  create_map "$1" 1 >/dev/null
  if [[ ${#SERVERS[@]} -gt 1 ]]; then
    expect "$1: the watch is open" "ADDED $1=1" 30 watched
    kill_leader
    expect "$1: ready after the failover" 200 60 status "$MAPS/$1"
  fi
  kubectl patch configmap "$1" -p '{"data": {"v": "2"}}' >/dev/null
  kubectl delete configmap "$1" --wait=false >/dev/null
  expect "$1: a watch sees each change once, in order" "$changes" 30 watched
  if [[ ${#SERVERS[@]} -gt 1 ]]; then restart_killed; fi
  watch_from "$MAPS" "$from"
  expect "$1: and so does one that begins in the past" "$changes" 30 watched
}

check_cache() {
  local secrets=/api/v1/namespaces/trial/secrets reads=^apiserver_watch_cache_consistent_read_total
  printf '{"metadata": {"name": "big"}, "data": {"v": "%s"}}' \
    "$(head -c 1000000 /dev/urandom | base64 -w0)" >"$KUBE/big"
  post $secrets "@$KUBE/big" >/dev/null
  same "a secret of 1 MB comes back" "$(jq -r .data.v "$KUBE/big" | cksum)" \
    "$(ask .data.v $secrets/big | cksum)"
  # That write is in another range, so the cache of config maps learns of its revision only from a
  # progress notification.
  expect "a list that has to wait for progress" 200 0 status "$MAPS"
  expect "lists are answered from the cache" some 0 \
    metric "$reads"'.*fallback="false".*resource="configmaps".*success="true"'
  expect "none of them fell back to the store" none 0 metric "$reads"'.*fallback="true"'
  expect "objects are counted" some 30 metric '^apiserver_storage_objects.resource="configmaps"'
  expect "the size of the store is known" some 30 metric '^apiserver_storage_size_bytes'
}

widget() {  # name value
  printf '{"apiVersion": "trial.example/v1", "kind": "Widget", "metadata": {"name": "%s"},
    "spec": {"v": "%s"}}' "$1" "$2"
}
check_custom_resources() {
  local definitions=/apis/apiextensions.k8s.io/v1/customresourcedefinitions
  local widgets=/apis/trial.example/v1/namespaces/trial/widgets
  post $definitions '{"metadata": {"name": "widgets.trial.example"}, "spec": {
    "group": "trial.example", "scope": "Namespaced",
    "names": {"plural": "widgets", "kind": "Widget"},
    "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema":
      {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}' >/dev/null
  expect "a custom resource is served" 200 60 status $widgets
  watch_from $widgets "$(version_of $widgets)"
  post $widgets "$(widget one 1)" >/dev/null
  merge $widgets/one '{"spec": {"v": "2"}}'
  widget huge "$(head -c 1700000 /dev/zero | tr '\0' x)" >"$KUBE/huge"
  same "an object that is too large is refused in etcd's words" \
    "etcdserver: request is too large" "$(post $widgets "@$KUBE/huge" | jq -r .message)"
  kube $definitions/widgets.trial.example -X DELETE >/dev/null
  expect "its objects are watched, and go with its definition" \
    "ADDED one=1, MODIFIED one=2, DELETED one=2" 60 watched
}

check_compaction() {  # a first page from before
  local old
  old=$(jq -r .metadata.resourceVersion <<<"$1")
  expect "a revision of the future" 504 0 \
    status "$MAPS?resourceVersion=$((old + 1000000000))&resourceVersionMatch=NotOlderThan"
  expect "after compaction an old page is gone" 410 90 \
    status "$MAPS?limit=2&continue=$(jq -r .metadata.continue <<<"$1")"
  watch_from "$MAPS" "$old"
  expect "and an old watch says so" "ERROR 410" 30 watched
}

life_of_an_apiserver() {  # servers
  local before first_page
  start_cluster "$1"
  start_apiserver "$ETCD_URLS" --event-ttl 6s --watch-cache=true
  check_writes
  check_pages cached m20
  check_watches cached
  check_cache
  check_custom_resources
  create_event
  expect "it ends with its lease" 404 30 status "$EVENTS/e"

  # Without a cache, every list and watch reaches the store.
  before=$(objects_in "$MAPS")
  stop apiserver KILL
  start_apiserver "$ETCD_URLS" --watch-cache=false --etcd-compaction-interval=20s
  expect "all is as it was" "${before:-nothing}" 0 objects_in "$MAPS"
  first_page=$(kube "$MAPS?limit=2")
  check_pages direct m21
  check_watches direct
  check_compaction "$first_page"
  expect "a collection is deleted" 200 0 status "$MAPS" -X DELETE
  expect "and is empty" 0 0 ask '.items | length' "$MAPS"
  expect "the log has no complaint about the store" "" 0 grep -E -m1 \
    'panic|compact failed|PrevKv=nil|Unimplemented|too_many_pings|is not supported by' \
    "$SCRATCH/apiserver.log"
  stop apiserver KILL
}

start_etcd() {  # name address
  "${CLEAN[@]}" etcd --data-dir "$SCRATCH/$1" --listen-client-urls "http://$2:2379" \
    --advertise-client-urls "http://$2:2379" --listen-peer-urls "http://$2:2380" \
    --initial-advertise-peer-urls "http://$2:2380" --initial-cluster "default=http://$2:2380" \
    >>"$SCRATCH/$1.log" 2>&1 &
  PID[$1]=$!
  expect "a real etcd runs" ok 60 curl -s -m 5 --noproxy '*' "http://$2:2379/readyz" || exit 1
}

start_cluster_with_tls() {
  local signed=(-CA "$KUBE/ca.crt" -CAkey "$KUBE/ca.key" -addext basicConstraints=CA:FALSE)
  certificate ca
  certificate server "${signed[@]}" -addext "subjectAltName=IP:${ADDRESS[s1]}"
  certificate client "${signed[@]}" -addext extendedKeyUsage=clientAuth
  start_cluster 1 -hcl "tls {
    etcd {
      cert_file       = \"$KUBE/server.crt\"
      key_file        = \"$KUBE/server.key\"
      ca_file         = \"$KUBE/ca.crt\"
      verify_incoming = true
    }
  }"
}

moving() {
  local old=127.0.0.41 empty=127.0.0.42 before from
  local collections=("$MAPS" "$EVENTS" /api/v1/namespaces
    /apis/rbac.authorization.k8s.io/v1/clusterroles)
  start_cluster_with_tls
  local health=(curl -s -m 5 --noproxy '*' --cacert "$KUBE/ca.crt" -o /dev/null -w '%{http_code}'
    "https://$ETCD_HOSTS/health")
  expect "a client with a certificate is served" 200 30 \
    "${health[@]}" --cert "$KUBE/client.crt" --key "$KUBE/client.key"
  expect "one without is not" 000 0 "${health[@]}"
  start_etcd old-etcd $old
  start_apiserver "http://$old:2379" --watch-cache=false
  create_thirty_maps
  create_event

  # A shell starts its background jobs with SIGINT ignored.
  env --default-signal=INT "${CLEAN[@]}" "$CONCLAVE_BINARY" import -ca-file "$KUBE/ca.crt" \
    -client-cert "$KUBE/client.crt" -client-key "$KUBE/client.key" \
    "etcd://$old:2379" "etcds://$ETCD_HOSTS" >"$SCRATCH/import.log" 2>&1 &
  PID[import]=$!
  expect "the import has copied all keys" 1 60 grep -c -m1 'keys copied' "$SCRATCH/import.log"
  create_map late 1 >/dev/null
  merge "$MAPS/m01" '{"data": {"v": "changed"}}'
  kube "$MAPS/m02" -X DELETE >/dev/null
  before=$(objects_in "${collections[@]}")
  from=$(version_of "$MAPS")
  stop apiserver KILL
  kill -INT "${PID[import]}"
  succeeds "it follows, and ends without a difference" wait "${PID[import]}" ||
    cat "$SCRATCH/import.log"
  unset 'PID[import]'
  stop old-etcd

  start_apiserver "https://$ETCD_HOSTS" --watch-cache=false --etcd-cafile "$KUBE/ca.crt" \
    --etcd-certfile "$KUBE/client.crt" --etcd-keyfile "$KUBE/client.key"
  expect "$(wc -l <<<"$before") objects are the same, with their resource versions" \
    "${before:-nothing}" 0 objects_in "${collections[@]}"
  merge "$MAPS/late" '{"data": {"v": "2"}}'
  watch_from "$MAPS" "$from"
  expect "a watch goes on from a resource version of the old etcd" "MODIFIED late=2" 30 watched
  stop apiserver KILL

  start_etcd empty-etcd $empty
  succeeds "the copy back into an empty etcd" "${CLEAN[@]}" "$CONCLAVE_BINARY" import -allow-open \
    -from-ca-file "$KUBE/ca.crt" -from-client-cert "$KUBE/client.crt" \
    -from-client-key "$KUBE/client.key" "etcds://$ETCD_HOSTS" "etcd://$empty:2379"
  stop empty-etcd
}

[[ $# -gt 0 ]] || set -- single failover moving
for part in "$@"; do
  echo "== $part"
  case $part in
    single) life_of_an_apiserver 1 ;;
    failover) life_of_an_apiserver 3 ;;
    moving) moving ;;
    *) same "the name of a part" "single, failover or moving" "$part" ;;
  esac
done
[[ ${#FAILED[@]} -eq 0 ]]
