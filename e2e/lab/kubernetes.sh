#!/usr/bin/env bash
# A real Kubernetes on this machine: a control plane, CoreDNS, and three nodes with kubelet, kube-proxy and containerd.
#
#   kubernetes.sh up IMAGE...     starts the cluster, with these images of the local Docker engine
#   kubernetes.sh run COMMAND...  runs kubectl, helm or a shell in it
#   kubernetes.sh on NODE COMMAND runs a command on w1, w2 or w3, whose logs are in /var/log
#   kubernetes.sh crash NUMBER    pulls the plug of node wNUMBER; `boot NUMBER` starts it again
#   kubernetes.sh down            removes everything but $LAB/cache
#   kubernetes.sh fetch           only downloads the programs into $LAB/cache
#
# Volumes are directories that every node can mount, like network disks. Nothing can be pulled.
set -euo pipefail
lab=kubernetes
. "$(dirname "$0")/lab.sh"
export PATH=$cache/tools/bin:$PATH KUBECONFIG=$work/shared/kubeconfig KUBECACHEDIR=$work/kubectl-cache KUBERC=off
export HELM_CACHE_HOME=$work/helm HELM_CONFIG_HOME=$work/helm HELM_DATA_HOME=$work/helm

# Each node imports all images when it first boots. The pause container uses the first one's `sleep`.
images() {
  printf 'FROM %s\nUSER 65535\nENTRYPOINT ["/bin/sleep", "infinity"]\n' "$1" | docker build --quiet --tag pause:lab - >/dev/null
  docker save --output "$work/shared/images.tar" pause:lab "$@"
}

control_plane() {
  local token crt=$work/shared/tls.crt key=$work/tls.key
  token=$(openssl rand -hex 16)
  openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=lab -addext subjectAltName=IP:$gateway -keyout "$key" -out "$crt" 2>/dev/null
  echo "$token,admin,admin,system:masters" >"$work/tokens.csv"
  (umask 077 && cat >"$KUBECONFIG") <<END
apiVersion: v1
kind: Config
clusters: [{name: lab, cluster: {server: "https://$gateway:6443", certificate-authority-data: $(base64 -w0 "$crt")}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: lab, context: {cluster: lab, user: admin}}]
current-context: lab
END
  daemon etcd etcd --data-dir "$work/etcd" --unsafe-no-fsync --log-level warn
  daemon apiserver kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address $gateway --advertise-address $gateway \
    --service-cluster-ip-range 10.79.0.0/24 --cert-dir "$work" --tls-cert-file "$crt" --tls-private-key-file "$key" \
    --token-auth-file "$work/tokens.csv" --authorization-mode RBAC --service-account-issuer "https://$gateway" \
    --service-account-key-file "$crt" --service-account-signing-key-file "$key" \
    --kubelet-client-certificate "$crt" --kubelet-client-key "$key" --kubelet-preferred-address-types InternalIP
  await 240 in_lab kubectl get --raw /readyz
  daemon controllers kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false \
    --flex-volume-plugin-dir "$work/plugins" --root-ca-file "$crt"
  daemon scheduler kube-scheduler --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false
  # Caches for DNS_TTL seconds: 5 is the default of CoreDNS, and many distributions set 30. It forwards nothing.
  cat >"$work/Corefile" <<END
.:53 {
  bind $gateway
  reload 2s 1s
  kubernetes cluster.local in-addr.arpa {
    kubeconfig $KUBECONFIG
    pods insecure
    ttl ${DNS_TTL:-5}
  }
  cache 30
}
END
  daemon coredns coredns -conf "$work/Corefile"
}

# Volumes of the type "local", because the kubelet does not apply fsGroup to hostPath. Each is used only once.
volumes() {
  local number
  echo '{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "kubernetes.io/no-provisioner",
    "metadata": {"name": "lab", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}}'
  for number in $(seq 40); do
    mkdir -p "$work/shared/volumes/$number" && mkdir -m 700 "$work/shared/volumes/$number/lost+found"
    echo '{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "volume-'"$number"'"}, "spec": {
      "storageClassName": "lab", "capacity": {"storage": "100Gi"}, "accessModes": ["ReadWriteOnce"],
      "local": {"path": "/shared/volumes/'"$number"'"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [
        {"matchExpressions": [{"key": "kubernetes.io/os", "operator": "Exists"}]}]}}}}'
  done
}

boot() {
  in_lab ip link set "w$1" up
  machine_start "w$1" cgroup bash /shared/kubernetes-node.sh "$1"
}

crash() {
  in_lab ip link set "w$1" down
  machine_stop "w$1"
}

fetch() {
  lab_prepare
  require micromamba
  [ -x "$cache/tools/bin/kubelet" ] || micromamba create -q -y -p "$cache/tools" --override-channels -c conda-forge \
    kubernetes-{server,node,client}=1.34 kubernetes-helm=4 coredns etcd
}

up() {
  local number
  require docker
  fetch
  lab_up
  mkdir -p "$work/shared"
  cp "$recipes/kubernetes-node.sh" "$work/shared/"
  images "$@"
  control_plane
  for number in 1 2 3; do
    machine_create w$number $number
    in_lab ip route add 10.78.$number.0/24 via 10.77.0.1$number
    boot $number
  done
  in_lab ip route add 10.79.0.0/24 via 10.77.0.11
  volumes | in_lab kubectl create --validate=false -f - >/dev/null
  await 300 in_lab kubectl wait --for condition=Ready node/w1 node/w2 node/w3
  echo "up after $SECONDS s"
}

case ${1:-} in
  up | boot | crash | fetch) "$@" ;;
  run) in_lab "${@:2}" ;;
  on) on "${@:2}" ;;
  down) lab_down ;;
  *) sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 2 ;;
esac
