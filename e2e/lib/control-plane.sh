# Sourced after cluster.sh, not run. Installs and runs a Kubernetes control plane on the nodes in KV_ENDPOINTS.
# Expects the variables home, keep and timeout_seconds (the limit of each wait).
# shellcheck shell=bash disable=SC2154 # shares variables with its callers

. "$home/e2e/lib/programs.sh"

find_kubernetes() {
  hash curl openssl 2>/dev/null || die 2 "install curl and openssl"
  find_programs kubernetes "kubernetes-server=1.34 kubernetes-client=1.34" \
    kube-apiserver kube-controller-manager kube-scheduler kubectl
}

# --- the control plane

# Chooses the port. Creates one key pair, for TLS and for service accounts, and an administrator's token.
create_credentials() {
  local token
  api_port=$(free_port 16443)
  token=$(openssl rand -hex 16)
  openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=kube-apiserver \
    -addext subjectAltName=IP:127.0.0.1 -keyout "$work/tls.key" -out "$work/tls.crt" 2>"$work/openssl.out" ||
    fail "openssl: $(tail -n 1 "$work/openssl.out")"
  echo "$token,admin,admin,system:masters" >"$work/tokens.csv"
  echo "Authorization: Bearer $token" >"$work/authorization"
  cat >"$KUBECONFIG" <<END
apiVersion: v1
kind: Config
clusters: [{name: demo, cluster: {server: "https://127.0.0.1:$api_port", certificate-authority: tls.crt}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: demo, context: {cluster: demo, user: admin}}]
current-context: demo
END
}

# api PATH [CURL_OPTION...]
api() {
  curl --disable --no-progress-meter --fail --noproxy '*' --max-time 90 --cacert "$work/tls.crt" \
    --header "@$work/authorization" "${@:2}" "https://127.0.0.1:$api_port$1"
}

# start_apiserver [OPTION...]
# Only --etcd-servers concerns the store. The endpoint reconciler is off because it rejects loopback addresses.
start_apiserver() {
  component_start kube-apiserver --etcd-servers "$(endpoint_urls http)" \
    --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port "$api_port" \
    --endpoint-reconciler-type none --service-cluster-ip-range 10.0.0.0/24 \
    --cert-dir "$work" --tls-cert-file "$work/tls.crt" --tls-private-key-file "$work/tls.key" \
    --token-auth-file "$work/tokens.csv" --authorization-mode RBAC \
    --service-account-issuer "https://127.0.0.1:$api_port" \
    --service-account-key-file "$work/tls.crt" --service-account-signing-key-file "$work/tls.key" "$@"
  eventually "kube-apiserver is ready" api /readyz --output /dev/null
}

# start_controller PROGRAM OPTION...
# With leader election, it would exit whenever the only apiserver is down for ten seconds.
start_controller() { component_start "$@" --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false; }

# Starts the controller manager and the scheduler, and a Deployment of one pod.
start_workload() {
  start_controller kube-controller-manager --flex-volume-plugin-dir "$work/plugins"
  start_controller kube-scheduler
  eventually "a Deployment is created" create_deployment
  await_pods 1
}

# The pods tolerate every taint, because a Node without a kubelet never becomes ready.
create_deployment() {
  kubectl apply --validate=false --filename - >/dev/null <<END
apiVersion: v1
kind: Node
metadata: {name: worker}
status: {capacity: {cpu: "8", memory: 8Gi, pods: "110"}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 1
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: never-pulled}]
      tolerations: [{operator: Exists}]
END
}

# scale_deployment REPLICAS
scale_deployment() {
  eventually "the Deployment is scaled" set_replicas "$1"
  await_pods "$1"
}

set_replicas() { kubectl scale deployment web --replicas "$1" >/dev/null; }

# --- checks

await_pods() { eventually "pods created and scheduled: $1" lists "$1" pods --field-selector spec.nodeName=worker; }

# lists COUNT ARGUMENT...: whether `kubectl get` lists that many objects.
lists() { [ "$(kubectl get --no-headers --request-timeout 60s "${@:2}" | wc -l)" -eq "$1" ]; }
