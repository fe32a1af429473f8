#!/usr/bin/env bash
# Runs a real Kubernetes control plane on three nodes with default settings: stores ConfigMaps, restarts
# kube-apiserver, kills the leader, and scales a Deployment.
#
#   demo/kubernetes.sh [--megabytes N] [--keep]
#
#   --megabytes  total size of the ConfigMaps of 100 KB (default 275). ConfigMaps of 1 MiB, the most that
#                Kubernetes allows, are added: two, and one more per 50 MB
#   --keep       keep the directory with logs and data
#
# Uses kube-apiserver, kube-controller-manager, kube-scheduler and kubectl from the PATH. If one is missing,
# micromamba installs them from conda-forge into target/kubernetes. Also needs curl and openssl, and about
# 3 GB plus 12 times --megabytes each of memory and disk.
# There is no kubelet, so pods are created and scheduled but do not run.
#
# Exits with code 1 at the first check that fails, and with code 3 if a program is not available. The output
# is also written to demo_step1.log to demo_step5.log in the current directory.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
megabytes=275
replicas=20
keep=no

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

# die CODE MESSAGE
die() {
  echo "kubernetes.sh: $2" >&2
  exit "$1"
}

while [ $# -gt 0 ]; do
  case $1 in
    --megabytes) megabytes=${2:-}; shift $(($# > 1)) ;;
    --keep) keep=yes ;;
    -h | --help) usage; exit 0 ;;
    *) die 2 "unknown option '$1'; see --help" ;;
  esac
  shift
done
[[ $megabytes =~ ^[1-9][0-9]{0,5}$ ]] || die 2 "--megabytes needs a positive whole number, not '$megabytes'"
small_maps=$((megabytes * 10))
large_maps=$((2 + megabytes / 50))
config_maps=$((small_maps + large_maps))
timeout_seconds=$((120 + megabytes / 5))

needed_mb=$((3000 + 12 * megabytes))
free_mb=$(df -Pk "${TMPDIR:-/tmp}" | awk 'NR == 2 {print int($4 / 1000)}')
[ "$free_mb" -ge $needed_mb ] || die 1 "${TMPDIR:-/tmp} has $free_mb MB free, and $needed_mb MB are needed"

# --- programs

has_kubernetes() { hash kube-apiserver kube-controller-manager kube-scheduler kubectl 2>/dev/null; }

find_kubernetes() {
  local prefix=$home/target/kubernetes
  if has_kubernetes; then return; fi
  PATH=$prefix/bin:$PATH
  if has_kubernetes; then return; fi
  hash micromamba 2>/dev/null ||
    die 3 "put kube-apiserver, kube-controller-manager, kube-scheduler and kubectl on the PATH, or install micromamba"
  echo "installing Kubernetes from conda-forge into $prefix (once)"
  micromamba create -q -y -p "$prefix" --override-channels -c conda-forge \
    kubernetes-server=1.34 kubernetes-client=1.34 >/dev/null || die 3 "micromamba could not install Kubernetes"
}

hash curl openssl 2>/dev/null || die 3 "install curl and openssl"
find_kubernetes

work=$(mktemp -d "${TMPDIR:-/tmp}/kv-kubernetes.XXXXXX")
. "$home/demo/lib.sh"
declare -A components=()

finish() {
  local code=$? name
  trap '' INT TERM
  for name in "${!components[@]}"; do component_kill "$name"; done
  cluster_stop
  clear_work
  exit $code
}
trap finish EXIT
trap 'exit 130' INT TERM

# The nodes run with their defaults, and kubectl never sees the user's own clusters.
unset "${!KV_@}"
export KUBECONFIG=$work/kubeconfig KUBECACHEDIR=$work/kubectl-cache KUBERC=off

# --- the control plane

# component_start PROGRAM OPTION...
component_start() {
  "$@" >>"$work/$1.out" 2>&1 </dev/null &
  components[$1]=$!
}

component_kill() {
  kill -s KILL "${components[$1]}" 2>/dev/null || true
  wait "${components[$1]}" 2>/dev/null || true
  unset "components[$1]"
}

# Creates one key pair, for TLS and for service accounts, and an administrator's token.
create_credentials() {
  local token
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

# Only --etcd-servers concerns the store. The endpoint reconciler is off because it rejects loopback addresses.
start_apiserver() {
  component_start kube-apiserver --etcd-servers "http://${KV_ENDPOINTS//,/,http://}" \
    --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port "$api_port" \
    --endpoint-reconciler-type none --service-cluster-ip-range 10.0.0.0/24 \
    --cert-dir "$work" --tls-cert-file "$work/tls.crt" --tls-private-key-file "$work/tls.key" \
    --token-auth-file "$work/tokens.csv" --authorization-mode RBAC \
    --service-account-issuer "https://127.0.0.1:$api_port" \
    --service-account-key-file "$work/tls.crt" --service-account-signing-key-file "$work/tls.key"
  eventually "kube-apiserver is ready" api /readyz --output /dev/null
}

# With leader election, both would exit whenever the only apiserver is down for ten seconds.
start_controllers() {
  local common=(--kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false)
  component_start kube-controller-manager "${common[@]}" --flex-volume-plugin-dir "$work/plugins"
  component_start kube-scheduler "${common[@]}"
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

scale_deployment() { kubectl scale deployment web --replicas $replicas >/dev/null; }

# store_config_maps NAME COUNT BYTES: sends each once, four at a time. A rejected write fails the demonstration.
store_config_maps() {
  openssl rand -hex $(($3 / 2)) >"$work/$1.value"
  printf '{"metadata": {"generateName": "%s-", "labels": {"demo": "%s"}}, "data": {"value": "%s"}}' \
    "$1" "$1" "$(<"$work/$1.value")" >"$work/config-map.json"
  api "/api/v1/namespaces/default/configmaps?fieldManager=demo-[1-$2]" \
    --parallel --parallel-max 4 --fail-early --header 'Content-Type: application/json' \
    --header 'Accept: application/vnd.kubernetes.protobuf' --data-binary "@$work/config-map.json" >/dev/null ||
    fail "a ConfigMap was not stored: $(grep '^E' "$work/kube-apiserver.out" | tail -n 1)"
}

# --- checks

require_running() {
  local id name
  for id in "${!pids[@]}"; do
    kill -0 "${pids[id]}" 2>/dev/null || fail "node $id has exited"
  done
  for name in "${!components[@]}"; do
    kill -0 "${components[$name]}" 2>/dev/null || fail "$name has exited: $(tail -n 1 "$work/$name.out")"
  done
}

# eventually CLAIM COMMAND...: repeats the command until it succeeds. Fails at once if a process exits.
eventually() {
  local start=$SECONDS
  until "${@:2}" 2>"$work/attempt.out"; do
    require_running
    [ $((SECONDS - start)) -lt $timeout_seconds ] ||
      fail "not true after $timeout_seconds s: $1. $(tail -n 1 "$work/attempt.out")"
    sleep 0.5
  done
  require_running
  say "  ok: $1 ($((SECONDS - start)) s)"
}

# lists COUNT ARGUMENT...: whether `kubectl get` lists that many objects.
lists() { [ "$(kubectl get --no-headers --request-timeout 60s "${@:2}" | wc -l)" -eq "$1" ]; }

await_pods() { eventually "pods created and scheduled: $1" lists "$1" pods --field-selector spec.nodeName=worker; }

await_config_maps() { eventually "ConfigMaps listed: $config_maps" lists $config_maps configmaps --selector demo; }

update_large_maps() { kubectl label configmaps --selector demo=large --overwrite updated=yes >/dev/null; }

large_maps_are_intact() {
  kubectl get configmaps --selector demo=large,updated=yes --request-timeout 60s \
    --output 'jsonpath={range .items[*]}{.data.value}{"\n"}{end}' |
    cmp - <(for _ in $(seq $large_maps); do cat "$work/large.value"; done) >&2
}

# --- the demonstration

build_if_missing
started=$SECONDS

title 1 "start three nodes and $(kube-apiserver --version)"
choose_ports
export KV_ENDPOINTS=127.0.0.1:${ports[1]},127.0.0.1:${ports[2]},127.0.0.1:${ports[3]}
for id in 1 2 3; do node_start $id; done
api_port=16443
until is_port_free $api_port; do api_port=$((api_port + 1)); done
create_credentials
await_healthy 60s
start_apiserver
start_controllers
eventually "a Deployment is created" create_deployment
await_pods 1

title 2 "store $megabytes MB of ConfigMaps, and $large_maps of 1 MiB"
storing=$SECONDS
store_config_maps small $small_maps 100000
store_config_maps large $large_maps $((1024 * 1024))
say "  ok: every write was accepted ($((SECONDS - storing)) s)"
await_config_maps

title 3 "restart kube-apiserver, which reads up to 10,000 ConfigMaps per request"
component_kill kube-apiserver
start_apiserver
await_config_maps

title 4 "kill the leader"
end_leader KILL
node_wait "$ended" || true
unset "pids[ended]"
successor=$(await_leader)
say "  ok: node $ended is killed, and node $successor leads"

title 5 "scale the Deployment to $replicas replicas, and update the large ConfigMaps"
eventually "the Deployment is scaled" scale_deployment
await_pods $replicas
eventually "the ConfigMaps of 1 MiB are updated" update_large_maps
eventually "their values are intact" large_maps_are_intact
await_config_maps
say "  ok: no other node has exited"
say "passed in $((SECONDS - started)) s"
