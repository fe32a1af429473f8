# Sourced after programs.sh, not run. Finds etcd's programs, runs a real etcd with one member, and moves its data
# to the nodes.
# shellcheck shell=bash disable=SC2154 # shares variables with its callers

# Puts etcd, etcdctl and etcdutl on the PATH. Exits with code 2 if they are not available.
find_etcd() {
  PATH=${ETCD_BIN:+${ETCD_BIN%/*}:}${ETCDCTL_BIN:+${ETCDCTL_BIN%/*}:}$home/bench/target/peers/etcd/usr/bin:$PATH
  hash etcd etcdctl etcdutl 2>/dev/null ||
    die 2 "run 'bench/peers.sh etcd etcdctl', or put etcd, etcdctl and etcdutl on the PATH"
}

# choose_etcd_url SCHEME: sets etcd_address and etcd_url, and makes that the endpoint of etcdctl.
choose_etcd_url() {
  etcd_address=127.0.0.1:$(free_port 12379)
  etcd_peer_url=http://127.0.0.1:$(free_port $((${etcd_address#*:} + 1)))
  etcd_url=$1://$etcd_address
  export ETCDCTL_ENDPOINTS=$etcd_url
}

# start_etcd DIRECTORY [OPTION...]
start_etcd() {
  etcd_command etcd default "$1" "$etcd_url" "$etcd_peer_url" "default=$etcd_peer_url" "${@:2}"
  component_start "${command_line[@]}"
  eventually "etcd is ready" etcd_is_ready
}

etcd_is_ready() { etcdctl endpoint health >&2; }

# Follows the steps in docs/migrate.md, from saving the snapshot to a healthy cluster.
move_to_nodes() {
  local id
  quietly etcdctl snapshot save "$work/etcd.db"
  for id in 1 2 3; do
    quietly "$home/bin/kv-server" restore "$work/etcd.db" --id $id --members 1,2,3 --cluster from-etcd \
      --data-dir "$work/node$id"
    tee -a "$work/restore.out" <"$work/command.out" | quote
  done
  check "distinct hashes and cluster ids" \
    "$(sed -n 's/.*hash \(.*\); node . of cluster /\1 /p' "$work/restore.out" | sort -u | wc -l)" 1
  component_kill etcd
  start_nodes
  say "  ok: etcd is stopped, and three nodes are healthy"
}
