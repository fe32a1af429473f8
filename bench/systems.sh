# Sourced, not run. Finds etcd's programs, and writes the start scripts of a cluster of raft-kv or etcd on this machine.
# The nodes have their default settings. Expects home (the source tree), and for the start scripts also nodes (their
# number) and work (a directory on a real disk).
# shellcheck shell=bash disable=SC2034,SC2154 # shares variables with its callers
# shellcheck disable=SC2030,SC2031 # the subshells are meant to keep their ports to themselves

. "$home/e2e/lib/launch.sh"
peers_home=$home/bench/target/peers
# The default since etcd 3.6. Older versions keep ten times as many log entries in memory.
etcd_snapshot_count=10000

etcd_binary() {
  local unpacked=$peers_home/etcd/usr/bin/etcd
  if [ -n "${ETCD_BIN:-}" ]; then
    echo "$ETCD_BIN"
  elif [ -x "$unpacked" ]; then
    echo "$unpacked"
  fi
}

etcdctl_binary() {
  local unpacked=$peers_home/etcd/usr/bin/etcdctl
  if [ -n "${ETCDCTL_BIN:-}" ]; then
    echo "$ETCDCTL_BIN"
  elif [ -x "$unpacked" ]; then
    echo "$unpacked"
  fi
}

system_is_there() { [ "$1" = raftkv ] || [ -n "$(etcd_binary)" ]; }

# free_ports SYSTEM COUNT: sets ports, numbered from 1. etcd gets ports of its own, so that a stopped cluster of raft-kv
# can start again beside it.
free_ports() {
  local port=9501
  if [ "$1" = etcd ]; then port=9601; fi
  ports=()
  while [ ${#ports[@]} -lt "$2" ]; do
    if [ "$port" -gt 9999 ]; then echo "no free ports below 10000" >&2; return 1; fi
    if is_port_free "$port"; then ports[${#ports[@]} + 1]=$port; fi
    port=$((port + 1))
  done
}

# write_script ID: saves command_line as the node's start script.
write_script() { echo "exec $(printf '%q ' "${command_line[@]}")" >"$work/node$1.sh"; }

# joined SEPARATOR WORD...
joined() {
  local IFS=$1
  shift
  echo "$*"
}

# system_prepare NAME: writes a start script for each node, and their endpoints, to $work.
system_prepare() (
  "${1}_founders"
  addresses=()
  for ((id = 1; id <= nodes; id++)); do addresses+=("127.0.0.1:${ports[id]}"); done
  joined , "${addresses[@]}" >"$work/endpoints"
)

raftkv_founders() {
  local id
  free_ports raftkv "$nodes"
  for ((id = 1; id <= nodes; id++)); do
    founder_command "$id"
    write_script "$id"
  done
}

# ETCD_OPTS: further options for etcd, as "--heartbeat-interval 50 --election-timeout 300".
etcd_founders() {
  local id cluster=()
  free_ports etcd $((2 * nodes))
  for ((id = 1; id <= nodes; id++)); do cluster+=("node$id=http://127.0.0.1:${ports[nodes + id]}"); done
  for ((id = 1; id <= nodes; id++)); do
    # shellcheck disable=SC2086 # several options in one variable
    etcd_command "$(etcd_binary)" "node$id" "$work/node$id" "http://127.0.0.1:${ports[id]}" \
      "http://127.0.0.1:${ports[nodes + id]}" "$(joined , "${cluster[@]}")" \
      --snapshot-count "$etcd_snapshot_count" ${ETCD_OPTS:-}
    write_script "$id"
  done
}
