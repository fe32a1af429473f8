#!/usr/bin/env bash
# Runs a real Kubernetes control plane on three nodes with default settings: stores ConfigMaps, restarts
# kube-apiserver, kills the leader, scales a Deployment, and reverts the deletion of all ConfigMaps.
#
#   demo/kubernetes.sh [--megabytes N] [--heap SIZE] [--keep]
#
#   --megabytes  total size of the ConfigMaps of 100 KB (default 275). ConfigMaps of 1 MiB, the most that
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
small_maps=$((megabytes * 10))
large_maps=$((2 + megabytes / 50))
config_maps=$((small_maps + large_maps))
timeout_seconds=$((120 + megabytes / 5))

require_disk $((3000 + 12 * megabytes))
find_kubernetes
find_etcd
create_work_directory
# On a busy machine, a cold kv-cli needs seconds for its first request.
export KV_TIMEOUT=30s
if [ -n "$heap" ]; then export KV_HEAP=$heap KV_DIRECT=$((${heap%m} / 2))m; fi

# --- the workload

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
choose_endpoints
start_nodes
create_credentials
start_apiserver
start_workload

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
kill_leader
say "  ok: node $ended is killed, and node $successor leads"

title 5 "scale the Deployment to $replicas replicas, and update the large ConfigMaps"
scale_deployment $replicas
eventually "the ConfigMaps of 1 MiB are updated" update_large_maps
eventually "their values are intact" large_maps_are_intact
await_config_maps

title 6 "delete all ConfigMaps with etcdctl, and revert that"
quietly etcdctl --endpoints "$(endpoint_urls http)" --command-timeout 60s del --prefix /registry/configmaps/
eventually "ConfigMaps listed: 0" lists 0 configmaps --selector demo
revert_last_delete --prefix /registry/configmaps/
await_config_maps
eventually "the values of 1 MiB are intact" large_maps_are_intact
say "  ok: no other node has exited"
say "passed in $((SECONDS - started)) s"
