#!/usr/bin/env bash
# Runs a real Kubernetes control plane on the client ports of three nodes: stores Secrets, restarts
# kube-apiserver, kills the leader, scales a Deployment, and reverts the deletion of all Secrets. The nodes are a
# restored cluster, so Kubernetes gets resource versions of 13 or 14 digits.
#
#   demo/kubernetes.sh [--megabytes N] [--heap SIZE] [--keep]
#
#   --megabytes  total size of the Secrets of 100 KB (default 275). Secrets of 1 MiB, the most that
#                Kubernetes allows, are added: two, and one more per 50 MB
#   --heap       the nodes' heap, such as 512m, with half as much direct memory. That fits a container of twice the size
#   --keep       keep the directory with logs and data
#
# Uses kube-apiserver, kube-controller-manager, kube-scheduler and kubectl from the PATH. If one is missing,
# micromamba installs them from conda-forge into target/kubernetes. Also needs curl and openssl, and about
# 3 GB plus 12 times --megabytes each of memory and disk.
# etcd and etcdctl come from the PATH or from where `bench/peers.sh etcd etcdctl` puts them.
# There is no kubelet, so pods are created and scheduled but do not run.
#
# Exits with code 1 at the first check that fails, and with code 2 if a program is not available. The output
# is also written to demo_step1.log to demo_step6.log in the current directory.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
megabytes=275
heap=
replicas=20
keep=no

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

. "$home/e2e/lib/cluster.sh"
. "$home/e2e/lib/control-plane.sh"
. "$home/e2e/lib/etcd.sh"

while [ $# -gt 0 ]; do
  case $1 in
    --megabytes) megabytes=${2:-}; shift $(($# > 1)) ;;
    --heap) heap=${2:-}; shift $(($# > 1)) ;;
    --keep) keep=yes ;;
    -h | --help) usage; exit 0 ;;
    *) die 2 "unknown option '$1'; see --help" ;;
  esac
  shift
done
require_count --megabytes "$megabytes"
[[ $heap =~ ^([1-9][0-9]*m)?$ ]] || die 2 "--heap needs megabytes, such as 512m"
small_secrets=$((megabytes * 10))
large_secrets=$((2 + megabytes / 50))
secrets=$((small_secrets + large_secrets))
timeout_seconds=$((120 + megabytes / 5))

require_disk $((3000 + 12 * megabytes))
find_kubernetes
find_etcd
create_work_directory
# On a busy machine, a cold kv-cli needs seconds for its first request.
export KV_TIMEOUT=30s
if [ -n "$heap" ]; then export KV_HEAP=$heap KV_DIRECT=$((${heap%m} / 2))m; fi

# --- the store

# Leaves node 1 with the restored data of a new node, at an index that follows the clock.
restore_first_node() {
  nodes=1 node_start 1
  KV_ENDPOINTS=127.0.0.1:${ports[1]} await_healthy
  node_signal 1 TERM
  node_wait 1 || true
  quietly "$home/bin/kv-server" restore "$work/node1" --id 1 --data-dir "$work/node1" --replace
  node_options=(--join "$KV_ENDPOINTS")
}

check_resource_version() {
  local version
  version=$(kubectl get namespace default --output 'jsonpath={.metadata.resourceVersion}')
  check "the resource version $version has 13 or 14 digits" $((${#version} == 13 || ${#version} == 14)) 1
}

# --- the workload

# store_secrets NAME COUNT BYTES: sends each once, four at a time. A rejected write fails the demonstration.
store_secrets() {
  openssl rand "$3" | openssl base64 -A >"$work/$1.value"
  printf '{"metadata": {"generateName": "%s-", "labels": {"demo": "%s"}}, "data": {"value": "%s"}}' \
    "$1" "$1" "$(<"$work/$1.value")" >"$work/secret.json"
  api "/api/v1/namespaces/default/secrets?fieldManager=demo-[1-$2]" \
    --parallel --parallel-max 4 --fail-early --header 'Content-Type: application/json' \
    --header 'Accept: application/vnd.kubernetes.protobuf' --data-binary "@$work/secret.json" >/dev/null ||
    fail "a Secret was not stored: $(grep '^E' "$work/kube-apiserver.out" | tail -n 1)"
}

# --- checks

await_secrets() { eventually "Secrets listed: $secrets" lists $secrets secrets --selector demo; }

update_large_secrets() { kubectl label secrets --selector demo=large --overwrite updated=yes >/dev/null; }

large_secrets_are_intact() {
  kubectl get secrets --selector demo=large,updated=yes --request-timeout 60s \
    --output 'jsonpath={range .items[*]}{.data.value}{"\n"}{end}' |
    cmp - <(for _ in $(seq $large_secrets); do cat "$work/large.value" && echo; done) >&2
}

# --- the demonstration

build_if_missing
started=$SECONDS

title 1 "start three nodes and $(kube-apiserver --version)"
choose_endpoints
choose_client_ports
restore_first_node
start_nodes
wait_until 120 "three voters" has_voters 1 2 3
create_credentials
start_apiserver
start_workload
check_resource_version

title 2 "store $megabytes MB of Secrets, and $large_secrets of 1 MiB"
storing=$SECONDS
store_secrets small $small_secrets 100000
store_secrets large $large_secrets $((1024 * 1024))
say "  ok: every write was accepted ($((SECONDS - storing)) s)"
await_secrets

title 3 "restart kube-apiserver, which lists all Secrets before it is ready"
component_kill kube-apiserver
start_apiserver
await_secrets

title 4 "kill the leader"
kill_leader
say "  ok: node $ended is killed, and node $successor leads"

title 5 "scale the Deployment to $replicas replicas, and update the large Secrets"
scale_deployment $replicas
eventually "the Secrets of 1 MiB are updated" update_large_secrets
eventually "their values are intact" large_secrets_are_intact
await_secrets

title 6 "delete all Secrets with etcdctl, and revert that"
quietly etcdctl --endpoints "$(endpoint_urls http)" --command-timeout 60s del --prefix /registry/secrets/
eventually "Secrets listed: 0" lists 0 secrets --selector demo
revert_last_delete --prefix /registry/secrets/
await_secrets
eventually "the values of 1 MiB are intact" large_secrets_are_intact
say "  ok: no other node has exited"
say "passed in $((SECONDS - started)) s"
