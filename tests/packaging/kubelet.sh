# shellcheck shell=bash
# One real Kubernetes node beside the API server: controllers, scheduler, kubelet and containerd,
# with a registry at $REGISTRY. There is no kube-proxy, and dnsmasq serves the names of headless
# Services.

REGISTRY=localhost:5000
GATEWAY=10.244.0.1
export KUBECONFIG=$WORK/kubeconfig

background() {  # name command...
  "${CLEAN[@]}" "${@:2}" >>"$SCRATCH/$1.log" 2>&1 &
  PID[$1]=$!
}

start_registry() {
  echo "{version: 0.1, http: {addr: '127.0.0.1:5000'},
    storage: {filesystem: {rootdirectory: $WORK/registry}}}" >"$WORK/registry.yml"
  background registry docker-registry serve "$WORK/registry.yml"
  export CONTAINERS_REGISTRIES_CONF=$WORK/registries.conf
  printf '[[registry]]\nlocation = "%s"\ninsecure = true\n' $REGISTRY >"$CONTAINERS_REGISTRIES_CONF"
}

# Needs the image conclave, of which it makes the pods' sandbox image.
start_containerd() {
  printf 'FROM conclave\nENTRYPOINT ["sleep", "99999"]\nCMD []\n' |
    podman build --quiet --format docker --tag $REGISTRY/pause --file - "$WORK/bin" >/dev/null
  podman push --quiet $REGISTRY/pause
  mkdir "$WORK/cni"
  echo '{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods",
    "isGateway": true, "ipam": {"type": "host-local", "subnet": "10.244.0.0/24",
    "routes": [{"dst": "10.96.0.1/32"}],
    "dataDir": "/run/cni-addresses"}}]}' >"$WORK/cni/pods.conflist"
  cat >"$WORK/containerd.toml" <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "$REGISTRY/pause"
restrict_oom_score_adj = true
disable_hugetlb_controller = true
containerd.snapshotter = "native"
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$WORK/cni"}
END
  background containerd containerd --config "$WORK/containerd.toml"
}

serve_names() {
  touch "$WORK/names"
  background dns dnsmasq --keep-in-foreground --conf-file=/dev/null --pid-file --no-resolv \
    --no-hosts --local=/#/ --addn-hosts="$WORK/names"
  while sleep 1; do
    ask '.items[] | (.metadata.labels["kubernetes.io/service-name"] + ".trial.svc.cluster.local")
      as $name | .endpoints[]? | select(.hostname and .conditions.ready)
      | "\(.addresses[0]) \($name) \(.hostname).\($name)"' \
      /apis/discovery.k8s.io/v1/namespaces/trial/endpointslices >"$WORK/names"
    kill -HUP "${PID[dns]}"
  done &
  PID['names']=$!
}

start_node() {
  local directory setting
  # What these programs would write outside of $WORK.
  for directory in /var/lib/{kubelet,containerd,cni} /var/log /opt; do
    mkdir -p "$directory" "$WORK$directory"
    mount --bind "$WORK$directory" "$directory"
  done
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    echo "${setting#*=}" >"$WORK/${setting//\//.}"
    mount --bind "$WORK/${setting//\//.}" "/proc/sys/${setting%=*}"
  done
  ip link add pods type bridge
  ip address add $GATEWAY/24 dev pods
  ip link set pods up
  # In place of kube-proxy, for the Service `kubernetes`.
  ip address add 10.96.0.1/32 dev pods
  background api systemd-socket-activate --listen 10.96.0.1:443 \
    /lib/systemd/systemd-socket-proxyd 127.0.0.1:6443

  start_containerd
  background controllers kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false \
    --secure-port 0 --service-account-private-key-file "$KUBE/accounts.key"
  background scheduler kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false \
    --secure-port 0
  cat >"$WORK/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
clusterDNS: [$GATEWAY]
clusterDomain: cluster.local
resolvConf: ""
failSwapOn: false
failCgroupV1: false
cgroupsPerQOS: false
enforceNodeAllocatable: []
localStorageCapacityIsolation: false
makeIPTablesUtilChains: false
evictionHard: {memory.available: 1Mi}
imageGCHighThresholdPercent: 100
oomScoreAdj: 0
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
END
  expect "containerd runs" yes 30 sh -c 'ctr version >/dev/null && echo yes'
  background kubelet kubelet --config "$WORK/kubelet.yaml" --kubeconfig "$KUBECONFIG" \
    --hostname-override node --node-ip $GATEWAY
  serve_names
  expect "the node is ready" True 120 ask \
    '.status.conditions[]? | select(.type == "Ready") | .status' /api/v1/nodes/node && return
  tail -n 8 "$SCRATCH"/{kubelet,containerd}.log | cut -c1-300
  exit 1
}

add_volumes() {  # count
  local number
  for ((number = 0; number < $1; number++)); do
    install -d -g 1000 -m 2775 "$WORK/volume-$number"
    post /api/v1/persistentvolumes "{\"metadata\": {\"name\": \"volume-$number\"}, \"spec\": {
      \"capacity\": {\"storage\": \"10Gi\"}, \"accessModes\": [\"ReadWriteOnce\"],
      \"hostPath\": {\"path\": \"$WORK/volume-$number\"}}}" >/dev/null
  done
}
