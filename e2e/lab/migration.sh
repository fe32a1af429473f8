#!/usr/bin/env bash
# The kubeadm cluster of docs/migrate.md: cp1, cp2 and cp3, each with systemd, a kubelet, and etcd as a static pod. Only
# cp1 runs kube-apiserver, the controller manager and the scheduler.
#
#   migration.sh up PACKAGE             starts the cluster, and installs this Debian package of raft-kv on each host
#   migration.sh on HOST COMMAND...     runs a command as root
#   migration.sh down                   removes everything but $LAB/cache
#
# Needs a static busybox, and etcd 3.5 or later: on the PATH, or where `bench/peers.sh etcd etcdctl` puts it.
set -euo pipefail
lab=migration
. "$(dirname "$0")/lab.sh"
PATH=${ETCD_BIN:+${ETCD_BIN%/*}:}$home/bench/target/peers/etcd/usr/bin:$PATH

# One image under all the names that kubeadm's pods use.
image() {
  local dir=$work/image
  mkdir -p "$dir"/root/{bin,lib,lib64}
  cp "$(command -v busybox)" "$(command -v etcd)" "$cache"/tools/bin/kube-{apiserver,controller-manager,scheduler} "$dir/root/bin/"
  cp "$cache"/machine/usr/lib/*/libc.so.6 "$dir/root/lib/"
  cp "$cache"/machine/usr/lib/*/ld-linux-* "$dir/root/lib64/"
  tar -C "$dir/root" -cf "$dir/layer" .
  echo '{"os": "linux", "architecture": "amd64", "config": {"Env": ["PATH=/bin"], "Cmd": ["busybox", "sleep", "infinity"]},
    "rootfs": {"type": "layers", "diff_ids": ["sha256:'"$(sha256sum <"$dir/layer" | cut -c -64)"'"]}}' >"$dir/config"
  echo '[{"Config": "config", "Layers": ["layer"], "RepoTags": ['"$(printf '"lab.invalid/%s", ' "etcd:$etcd_version" \
    kube-{apiserver,controller-manager,scheduler}:"$version")"'"pause:lab"]}]' >"$dir/manifest.json"
  tar -C "$dir" -cf "$work/shared/images.tar" config layer manifest.json
  rm -r "$dir"
}

# With kubeadm's timeouts, the controller manager and the scheduler would exit while the API is down, and a new process
# shows nothing about the old one's watches. Having survived, the controller manager must not take the nodes for dead.
configuration() {
  local lease='{name: leader-elect-lease-duration, value: 30m}, {name: leader-elect-renew-deadline, value: 25m}'
  cat <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 10.77.0.1$1}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $version
imageRepository: lab.invalid
etcd: {local: {imageTag: $etcd_version}}
apiServer: {extraArgs: [{name: event-ttl, value: 1m}, {name: etcd-compaction-interval, value: 30s}]}
controllerManager: {extraArgs: [$lease, {name: node-monitor-grace-period, value: 30m}]}
scheduler: {extraArgs: [$lease]}
END
}

# host NUMBER PACKAGE
host() {
  local root=$work/machines/cp$1/root
  machine_create "cp$1" "$1"
  in_lab cp "$2" "$root/root/raftkv.deb"
  in_lab cp "$(command -v etcdctl)" "$(command -v etcdutl)" "$root/usr/local/bin/"
  configuration "$1" | in_lab tee "$root/root/kubeadm.yaml" >/dev/null
  in_lab sh -ec "cd $root
    install -D -m 600 $work/key root/.ssh/id_ed25519
    cp $work/key.pub root/.ssh/authorized_keys
    printf 'StrictHostKeyChecking no\nLogLevel error\nHost cp2\nHostName 10.77.0.12\nHost cp3\nHostName 10.77.0.13\n' >root/.ssh/config
    echo DefaultEnvironment=KV_JAVA_OPTS=-XX:TieredStopAtLevel=1 >>etc/systemd/system.conf
    for unit in containerd.service getty.target timers.target e2scrub_reap.service; do ln -sf /dev/null etc/systemd/system/\$unit; done"
  machine_start "cp$1" cgroup "${boot_systemd[@]}"
  await 300 on "cp$1" systemctl is-active multi-user.target
  on "cp$1" dpkg --install raftkv.deb >/dev/null
}

# phase NUMBER WORD...
phase() { on "cp$1" kubeadm init phase "${@:2}" --config kubeadm.yaml >/dev/null; }

# Without a delegation, systemd removes the pods' cgroups when kv-server stops, and the kubelet then restarts them.
start_kubelet() { on "cp$1" systemd-run --quiet --unit node --property Delegate=yes --setenv PATH bash /shared/kubernetes-node.sh "$1"; }

etcdctl_() { on cp1 env -C /etc/kubernetes/pki/etcd etcdctl --cacert ca.crt --cert peer.crt --key peer.key "$@"; }

# Like `kubeadm join`, which gives each member a list of only those before it.
join_etcd() {
  local url=https://10.77.0.1$1:2380 name
  on cp1 tar -C / -cf - etc/kubernetes/pki/etcd/ca.{crt,key} etc/kubernetes/pki/ca.{crt,key} | on "cp$1" tar -C / -xf -
  for name in etcd-{server,peer,healthcheck-client} apiserver-etcd-client; do phase "$1" certs "$name"; done
  phase "$1" etcd local
  members+=,cp$1=$url
  on "cp$1" sed -i "s|\(.*--initial-cluster\)=.*|\1=$members\n\1-state=existing|" /etc/kubernetes/manifests/etcd.yaml
  start_kubelet "$1"
  await 600 has_member "cp$1" "$url"
}

has_member() {
  etcdctl_ member add "$1" --peer-urls "$2" || true
  etcdctl_ endpoint health --endpoints "${2%80}79"
}

up() {
  local number members=cp1=https://10.77.0.11:2380
  require busybox ssh-keygen etcd etcdctl etcdutl
  "$recipes/kubernetes.sh" fetch
  version=$("$cache/tools/bin/kubeadm" version --output short | grep -Eo '^v[0-9.]+')
  etcd_version=$(etcd --version | sed -n 's/^etcd Version: //p')-0
  lab_up
  mkdir -p "$work/shared"
  cp "$recipes/kubernetes-node.sh" "$work/shared/"
  ssh-keygen -q -t ed25519 -N '' -f "$work/key"
  image
  for number in 1 2 3; do host $number "$1"; done
  phase 1 certs all
  phase 1 kubeconfig all
  phase 1 etcd local
  on cp1 sh -ec 'cp /etc/kubernetes/super-admin.conf /shared/kubeconfig; cp /etc/kubernetes/pki/ca.crt /shared/tls.crt'
  start_kubelet 1
  join_etcd 2
  join_etcd 3
  # If the controller manager gave up on a slow API server, its successor would wait for the long lease.
  phase 1 control-plane apiserver
  await 600 on cp1 kubectl --kubeconfig /shared/kubeconfig get --raw /readyz
  phase 1 control-plane controller-manager
  phase 1 control-plane scheduler
  await 600 on cp1 kubectl --kubeconfig /shared/kubeconfig wait --for condition=Ready node/cp{1,2,3}
  await 120 phase 1 upload-config kubeadm
  echo "up after $SECONDS s"
}

case ${1:-} in
  up | on) "$@" ;;
  down) lab_down ;;
  *) sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 2 ;;
esac
