#!/usr/bin/env bash
# Moves a running Kubernetes control plane from a real etcd to three nodes and back, by the steps in
# docs/migrate.md. etcd, the nodes and kube-apiserver use the certificates that kubeadm creates.
#
#   demo/kubernetes-migration.sh [--no-rollback] [--keep]
#
#   --no-rollback  skip the way back to etcd
#   --keep         keep the directory with logs and data
#
# Finds Kubernetes like demo/kubernetes.sh, and etcd on the PATH or where `bench/peers.sh etcd etcdctl` puts it.
# There is no kubelet, so pods are scheduled but do not run, and the controllers use no leader election.
#
# Exits with code 1 at the first check that fails, and with code 3 if a program is not available. The output
# is also written to demo_step1.log to demo_step5.log in the current directory.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
rollback=yes
keep=no
timeout_seconds=150
event_ttl=30s

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

. "$home/demo/lib.sh"
. "$home/demo/control-plane.sh"
. "$home/demo/etcd.sh"

for option; do
  case $option in
    --no-rollback) rollback=no ;;
    --keep) keep=yes ;;
    -h | --help) usage; exit 0 ;;
    *) die 2 "unknown option '$option'; see --help" ;;
  esac
done

require_disk 2000
find_etcd
find_kubernetes
find_programs kubernetes "kubernetes-server=1.34 kubernetes-client=1.34" kubeadm
create_work_directory
pki=$work/pki

# --- kubeadm

# configure_kubeadm ETCD: writes kubeadm.yaml with this `etcd` section. The version is given so that kubeadm does
# not look it up. The address only ends up in certificates; kubeadm rejects loopback addresses.
configure_kubeadm() {
  cat >"$work/kubeadm.yaml" <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 192.0.2.1}
nodeRegistration: {name: localhost, criSocket: "unix://$work/no-runtime.sock", imagePullPolicy: Never}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $(kubeadm version --output short | grep -Eo '^v[0-9]+\.[0-9]+\.[0-9]+')
certificatesDir: $pki
etcd: $1
END
}

create_certificates() {
  local name
  configure_kubeadm '{local: {dataDir: /var/lib/etcd}}'
  for name in etcd-ca etcd-server etcd-healthcheck-client apiserver-etcd-client; do
    quietly kubeadm init phase certs $name --config "$work/kubeadm.yaml"
  done
  export ETCDCTL_CACERT=$pki/etcd/ca.crt
  export ETCDCTL_CERT=$pki/etcd/healthcheck-client.crt ETCDCTL_KEY=$pki/etcd/healthcheck-client.key
}

# This machine is not a Kubernetes node and fails other checks, so errors become warnings, and etcd must cause none.
check_preflight() {
  configure_kubeadm "{external: {endpoints: [\"${etcd_servers//,/\", \"}\"], caFile: $pki/etcd/ca.crt,
    certFile: $pki/apiserver-etcd-client.crt, keyFile: $pki/apiserver-etcd-client.key}}"
  KUBEADM_INIT_DRYRUN_DIR=$work quietly kubeadm init phase preflight --config "$work/kubeadm.yaml" \
    --dry-run --ignore-preflight-errors all --v 1
  grep -q 'validating the external etcd version' "$work/command.out" || fail "kubeadm did not check etcd"
  check "kubeadm's preflight warnings about etcd" "$(grep 'WARNING ExternalEtcd' "$work/command.out" || echo none)" none
}

# --- the store

# start_stacked_etcd DIRECTORY
start_stacked_etcd() {
  start_etcd "$1" --client-cert-auth --trusted-ca-file "$pki/etcd/ca.crt" \
    --cert-file "$pki/etcd/server.crt" --key-file "$pki/etcd/server.key"
}

# start_apiserver_on URLS
start_apiserver_on() {
  etcd_servers=$1
  start_apiserver --event-ttl $event_ttl --etcd-cafile "$pki/etcd/ca.crt" \
    --etcd-certfile "$pki/apiserver-etcd-client.crt" --etcd-keyfile "$pki/apiserver-etcd-client.key"
}

# on_nodes ARGUMENT...: runs etcdctl with the nodes as its endpoints.
on_nodes() { ETCDCTL_ENDPOINTS=$(endpoint_urls https) etcdctl "$@"; }

move_back_to_etcd() {
  quietly cli backup "$work/final.snap"
  quietly "$home/bin/kv-server" export-etcd "$work/final.snap" --output "$work/rollback.db"
  quote <"$work/command.out"
  cluster_stop
  pids=()
  quietly etcdutl snapshot restore "$work/rollback.db" --data-dir "$work/etcd-restored" \
    --name default --initial-cluster "default=$etcd_peer_url" --initial-advertise-peer-urls "$etcd_peer_url"
  start_stacked_etcd "$work/etcd-restored"
}

# --- the workload

create_event() {
  quietly kubectl create --validate=false --filename - <<END
apiVersion: v1
kind: Event
metadata: {name: $1, labels: {demo: expires}}
involvedObject: {kind: Deployment, namespace: default, name: web}
END
}

pod_versions() { kubectl get pods --output 'jsonpath={range .items[*]}{.metadata.uid}@{.metadata.resourceVersion} {end}'; }

check_pods_are_unchanged() {
  [ "$(pod_versions)" = "$pods_before" ] || fail "the pods were $pods_before, and are $(pod_versions)"
  say "  ok: the pods have the same uids and resource versions"
}

# Unlike an empty list, a failed request does not count.
events_are_gone() {
  local events
  events=$(kubectl get events --selector demo=expires --output name) && [ -z "$events" ]
}

# --- the demonstration

build_if_missing
started=$SECONDS

title 1 "start $(kube-apiserver --version) on etcd, with kubeadm's certificates"
create_certificates
create_credentials
choose_etcd_url https
start_stacked_etcd "$work/etcd"
start_apiserver_on "$etcd_url"
start_workload
scale_deployment 3

title 2 "stop kube-apiserver, and move the data to three nodes"
pods_before=$(pod_versions)
create_event before-the-move
stopped=$SECONDS
component_kill kube-apiserver
choose_endpoints
configure_tls "$pki/etcd/server.crt" "$pki/etcd/server.key" "$pki/etcd/ca.crt"
export KV_TLS_CERT=$ETCDCTL_CERT KV_TLS_KEY=$ETCDCTL_KEY
move_to_nodes
event=/registry/events/default/before-the-move
check "imported event" "$(on_nodes get $event --keys-only)" $event

title 3 "start kube-apiserver on the nodes, and restart nothing else"
start_apiserver_on "$(endpoint_urls https)"
say "  the API was down for $((SECONDS - stopped)) s"
create_event after-the-move
check_pods_are_unchanged
scale_deployment 6

title 4 "run kubeadm's preflight checks, and wait for events to expire"
check_preflight
eventually "the events from before and after the move have expired" events_are_gone

if [ $rollback = yes ]; then
  title 5 "go back to etcd, and again restart only kube-apiserver"
  pods_before=$(pod_versions)
  component_kill kube-apiserver
  move_back_to_etcd
  start_apiserver_on "$etcd_url"
  check_pods_are_unchanged
  scale_deployment 9
fi
say "  ok: the controller manager and the scheduler were never restarted"
say "passed in $((SECONDS - started)) s"
