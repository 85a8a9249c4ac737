# shellcheck shell=bash
# A kube-apiserver, and ways to ask it, for tests that have sourced harness.sh.

KUBE=$SCRATCH/kube
KUBE_URL=https://127.0.0.1:6443
KUBE_TOKEN=$(openssl rand -hex 16)
MAPS=/api/v1/namespaces/trial/configmaps
EVENTS=/api/v1/namespaces/trial/events
mkdir "$KUBE"
echo "$KUBE_TOKEN,admin,admin,system:masters" >"$KUBE/tokens.csv"
openssl genrsa -out "$KUBE/accounts.key" 2048 2>/dev/null
KUBE_CURL=(curl -sN --noproxy '*' --cacert "$KUBE/certs/apiserver.crt"
  -H "Authorization: Bearer $KUBE_TOKEN")

certificate() {  # name [arguments of openssl req]
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj "/CN=$1" \
    -keyout "$KUBE/$1.key" -out "$KUBE/$1.crt" "${@:2}" 2>/dev/null
}

start_apiserver() {  # etcd-urls [flags]
  "${CLEAN[@]}" kube-apiserver --etcd-servers "$1" --bind-address 127.0.0.1 \
    --advertise-address 127.0.0.1 --cert-dir "$KUBE/certs" --endpoint-reconciler-type none \
    --token-auth-file "$KUBE/tokens.csv" --authorization-mode RBAC \
    --service-account-key-file "$KUBE/accounts.key" \
    --service-account-signing-key-file "$KUBE/accounts.key" --service-account-issuer $KUBE_URL \
    --service-cluster-ip-range 10.96.0.0/24 --etcd-count-metric-poll-period 5s \
    --etcd-db-metric-poll-interval 5s "${@:2}" >>"$SCRATCH/apiserver.log" 2>&1 &
  PID["apiserver"]=$!
  expect "kube-apiserver is ready" ok 180 kube /readyz && return
  tail -n 15 "$SCRATCH/apiserver.log" | cut -c1-300
  exit 1
}

kubectl() {
  "${CLEAN[@]}" kubectl -s $KUBE_URL --token "$KUBE_TOKEN" --request-timeout 60s -n trial \
    --certificate-authority "$KUBE/certs/apiserver.crt" "$@"
}
write_kubeconfig() {  # path
  local config=(command kubectl config --kubeconfig "$1")
  "${config[@]}" set-cluster own --server "$KUBE_URL" --embed-certs \
    --certificate-authority "$KUBE/certs/apiserver.crt"
  "${config[@]}" set-credentials admin --token "$KUBE_TOKEN"
  "${config[@]}" set-context own --cluster own --user admin --namespace trial
  "${config[@]}" use-context own
} >/dev/null
kube() { "${KUBE_CURL[@]}" -m 60 "$KUBE_URL$1" "${@:2}"; }  # path [arguments of curl]
ask() { kube "${@:2}" | jq -rc "$1"; }                      # filter path [arguments of curl]
status() { kube "$@" -o /dev/null -w '%{http_code}'; }      # path [arguments of curl]
post() {  # path body [arguments of curl]
  kube "$1" -H 'Content-Type: application/json' --data-binary "${@:2}"
}
merge() {  # path body
  kube "$1" -X PATCH -H 'Content-Type: application/merge-patch+json' -d "$2" >/dev/null
}

create_map() {  # name value [label]
  post $MAPS "$(printf '{"metadata": {"name": "%s", "labels": {"half": "%s"}},
    "data": {"v": "%s"}}' "$1" "${3-0}" "$2")"
}
create_thirty_maps() {
  local n
  same "a namespace" namespace/trial "$(kubectl create namespace trial -o name 2>&1)"
  for n in {01..30}; do create_map "m$n" "$n" $((10#$n % 2)) >/dev/null; done
}
create_event() {
  same "an event" e "$(post $EVENTS \
    '{"metadata": {"name": "e"}, "involvedObject": {"namespace": "trial"}}' | jq -r .metadata.name)"
}
objects_in() {  # collection...
  local collection
  for collection in "$@"; do ask '.items[]' "$collection"; done
}
version_of() { ask .metadata.resourceVersion "$1?limit=1"; }  # collection

# Replaces the open watch. `watched` prints what it has seen so far.
watch_from() {  # collection version
  if [[ -n ${PID[watch]-} ]]; then stop watch KILL 2>/dev/null; fi
  : >"$KUBE/watch"
  "${KUBE_CURL[@]}" "$KUBE_URL$1?watch=1&resourceVersion=$2" >>"$KUBE/watch" &
  PID[watch]=$!
}
watched() {
  jq -rs 'map("\(.type) \(.object | .code // "\(.metadata.name)=\((.data // .spec).v)")")
    | join(", ")' "$KUBE/watch"
}
