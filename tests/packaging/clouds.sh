#!/usr/bin/env bash
# retry_join against moto's EC2, which verifies signatures, and a real Kubernetes API server. Every
# endpoint is a loopback address.
source "$(dirname "$0")/main_job.sh"
source tests/compat/consumers/kube_apiserver.sh

# Three servers that know only `entry`. They must have the addresses 127.0.1.11 to 13.
form_cluster() {  # what entry [variables...]
  local number
  for number in 1 2 3; do
    "${CLEAN[@]}" "${@:3}" "$CONCLAVE_BINARY" agent -server -bootstrap-expect=3 -node="s$number" \
      -bind="127.0.1.1$number" -client="127.0.1.1$number" -data-dir="$(mktemp -d -p "$WORK")" \
      -retry-join="$2" -retry-interval=1s >"$SCRATCH/s$number.log" 2>&1 &
    PID[s$number]=$!
  done
  expect "$1" 3 60 sh -c "curl -s --noproxy '*' 127.0.1.11:8500/v1/status/peers | jq length"
  same "only the servers are found" "[127.0.1.11:8301, 127.0.1.12:8301, 127.0.1.13:8301]" \
    "$(sed -n 's/.*lan_addresses=//p' "$SCRATCH/s1.log" | head -1)"
  for number in 1 2 3; do stop "s$number" KILL; done
}
refused() {  # what text entry [variables...]
  same "$1" "$2" "$("${CLEAN[@]}" "${@:4}" timeout 60 "$CONCLAVE_BINARY" agent -bind=127.0.1.20 \
    -client=127.0.1.20 -data-dir="$(mktemp -d -p "$WORK")" -retry-join="$3" -retry-max=1 \
    -retry-interval=1s 2>&1 | grep -o -m1 "$2")"
}

MOTO=http://127.0.0.1:5000
AWS=("AWS_ENDPOINT_URL=$MOTO" "AWS_EC2_METADATA_SERVICE_ENDPOINT=$MOTO" AWS_REGION=us-east-1)
"${CLEAN[@]}" moto_server -H 127.0.0.1 -p 5000 >"$SCRATCH/moto.log" 2>&1 &
PID[moto]=$!
expect "moto runs" 200 60 curl -s --noproxy '*' -o /dev/null -w '%{http_code}' $MOTO/moto-api/
read -r key secret role < <("${CLEAN[@]}" "${AWS[@]}" AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=b \
  "$(dirname "$(command -v moto_server)")/python" tests/packaging/fill_moto.py)
tags='provider=aws tag_key=role tag_value="consul server"'
form_cluster "AWS with the instance's role" "$tags" "${AWS[@]}"
echo jwt >"$WORK/jwt"
form_cluster "AWS with a web identity" "$tags" "${AWS[@]}" AWS_EC2_METADATA_DISABLED=true \
  "AWS_WEB_IDENTITY_TOKEN_FILE=$WORK/jwt" "AWS_ROLE_ARN=$role"
# From now on, moto verifies signatures and permissions.
curl -s --noproxy '*' -H 'Content-Type: text/plain' -d 0 $MOTO/moto-api/reset-auth >/dev/null
form_cluster "AWS with variables" "$tags" "${AWS[@]}" "AWS_ACCESS_KEY_ID=$key" \
  "AWS_SECRET_ACCESS_KEY=$secret"
printf '[mine]\naws_access_key_id = %s\naws_secret_access_key = %s\n' "$key" "$secret" >"$WORK/keys"
form_cluster "AWS with a file" "$tags" "${AWS[@]}" "AWS_SHARED_CREDENTIALS_FILE=$WORK/keys" \
  AWS_PROFILE=mine
refused "a wrong secret" AuthFailure "$tags access_key_id=$key secret_access_key=wrong" "${AWS[@]}"

"${CLEAN[@]}" "$CONCLAVE_BINARY" agent -dev -log-level=info -etcd-port=2379 >/dev/null &
PID[etcd]=$!
start_apiserver http://127.0.0.1:2379
{
  kubectl create namespace trial
  kubectl create serviceaccount default
  for number in 1 2 3 4; do
    kubectl run "s$number" --image=none --labels="app=consul,server=$((number < 4))"
    kubectl patch pod "s$number" --subresource=status --type=merge \
      -p "{\"status\": {\"phase\": \"Running\", \"podIP\": \"127.0.1.1$number\"}}"
  done
} >/dev/null
mount -t tmpfs none /run
account=/var/run/secrets/kubernetes.io/serviceaccount
mkdir -p $account
kubectl create token default >$account/token
cp "$KUBE/certs/apiserver.crt" $account/ca.crt
pods='provider=k8s namespace=trial label_selector="app=consul,server=1"'
POD=(KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=6443)
refused "a service account without a role" 'cannot list resource' "$pods" "${POD[@]}"
kubectl create role find --verb=list --resource=pods >/dev/null
kubectl create rolebinding find --role=find --serviceaccount=trial:default >/dev/null
form_cluster "Kubernetes with a service account" "$pods" "${POD[@]}"
write_kubeconfig "$WORK/kubeconfig"
form_cluster "Kubernetes with a kubeconfig" "$pods kubeconfig=$WORK/kubeconfig"
passed
