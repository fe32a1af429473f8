# Sourced, not run: three nodes of a system on this machine, brought up and taken down. Full durability
# and their own defaults for the rest; data in $work, which has to be on a real disk.
#
# Expects home (the source tree). For system_up also: work, a fresh directory. Sets endpoints and
# server_pids, each a list with commas, and system_pids and client_ports, of node 1 first.
# shellcheck shell=bash disable=SC2034,SC2154 # shares variables with its callers
# shellcheck disable=SC2030,SC2031 # the subshells are meant to keep their ports to themselves

. "$home/e2e/lib/launch.sh"
nodes=${nodes:-3}
peers_home=$home/bench/target/peers
declare -a system_pids=() client_ports=()
endpoints=
server_pids=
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

peer_libraries() { echo "$home/bench/peers/$1/target/lib"; }

peer_classpath() { echo "$home/bench/peers/$1/target/classes:$(peer_libraries "$1")/*"; }

# Of a library of a peer, by the name of its jar.
jar_version() {
  find "$(peer_libraries "$1")" -name "$2-[0-9]*.jar" | sed "s|.*/$2-\(.*\)\.jar\$|\1|" | sed -n 1p
}

# The commit of these sources. What a run adds to the results does not make them others.
source_version() {
  local commit
  commit=$(git -C "$home" describe --always 2>/dev/null) || { echo unknown; return; }
  git -C "$home" diff --quiet HEAD -- ':(exclude)bench/results' || commit+=-dirty
  echo "$commit"
}

system_version() {
  case $1 in
    raftkv | echo) source_version ;;
    etcd) "$(etcd_binary)" --version | sed -n 's/^etcd Version: //p' ;;
    etcdctl) "$(etcdctl_binary)" version | sed -n 's/^etcdctl version: //p' ;;
    go-client) "$peers_home/go-client" version ;;
    zookeeper) jar_version zookeeper zookeeper ;;
    rheakv) jar_version rheakv jraft-rheakv-core ;;
  esac
}

# Can the system be brought up here?
system_is_there() {
  case $1 in
    raftkv | echo) true ;;
    etcd) [ -n "$(etcd_binary)" ] ;;
    *) [ -d "$(peer_libraries "$1")" ] ;;
  esac
}

# free_ports COUNT: sets ports, numbered from 1.
free_ports() {
  local port=${first_port:-9201}
  ports=()
  while [ ${#ports[@]} -lt "$1" ]; do
    if [ "$port" -gt 9999 ]; then echo "no free ports below 10000" >&2; return 1; fi
    if is_port_free "$port"; then ports[${#ports[@]} + 1]=$port; fi
    port=$((port + 1))
  done
}

# spawn ID COMMAND...: starts a node in the background, its output in a file.
spawn() {
  local id=$1
  shift
  launch "node$id" "$@"
  system_pids[id - 1]=$!
}

# joined SEPARATOR WORD...
joined() {
  local IFS=$1
  shift
  echo "$*"
}

# system_up NAME: starts all nodes and returns at once.
system_up() {
  local id addresses=()
  system_pids=()
  "${1}_up"
  server_pids=$(joined , "${system_pids[@]}")
  for id in "${client_ports[@]}"; do addresses+=("127.0.0.1:$id"); done
  endpoints=$(joined , "${addresses[@]}")
}

# system_prepare NAME: starts nothing, but writes a start script for each node and the endpoints to $work.
# etcd gets ports of its own, so that a stopped cluster of another system can start again beside it.
system_prepare() (
  prepare_only "$1"
  system_up "$1"
  echo "$endpoints" >"$work/endpoints"
)

# system_prepare_joiner NAME ID MEMBERS: the same for a node that joins a running cluster. MEMBERS is the value
# of our --join, or of etcd's --initial-cluster without the new node. Writes its addresses for clients and for
# peers to $work/joiner.
system_prepare_joiner() (
  prepare_only "$1"
  free_ports 2
  local client=127.0.0.1:${ports[1]} peer=127.0.0.1:${ports[2]}
  if [ "$1" = etcd ]; then
    etcd_node "$2" "http://$client" "http://$peer" "$3,node$2=http://$peer" existing
  else
    peer=$client
    ports[$2]=${ports[1]}
    node_command "$2" --join "$3"
    spawn "$2" "${command_line[@]}"
  fi
  echo "$client,$peer" >"$work/joiner"
)

# prepare_only NAME: makes spawn write a start script instead of starting the node.
prepare_only() {
  if [ "$1" = etcd ]; then first_port=9601; else first_port=9501; fi
  spawn() { echo "exec $(printf '%q ' "${@:2}")" >"$work/node$1.sh"; }
}

# Kills what system_up started, and removes its data: nothing of it is needed any more.
system_down() {
  local pid
  for pid in "${system_pids[@]}"; do kill -s KILL "$pid" 2>/dev/null || true; done
  for pid in "${system_pids[@]}"; do wait "$pid" 2>/dev/null || true; done
  system_pids=()
  if [ -d "${work:-}" ]; then find "$work" -mindepth 1 -delete; fi
}

raftkv_up() {
  local id
  free_ports "$nodes"
  client_ports=("${ports[@]}")
  for ((id = 1; id <= nodes; id++)); do
    founder_command "$id"
    spawn "$id" "${command_line[@]}"
  done
}

# ETCD_OPTS: further options for etcd, as "--heartbeat-interval 50 --election-timeout 300".
etcd_up() {
  local id cluster=()
  free_ports $((2 * nodes))
  client_ports=("${ports[@]:0:nodes}")
  for ((id = 1; id <= nodes; id++)); do cluster+=("node$id=http://127.0.0.1:${ports[nodes + id]}"); done
  for ((id = 1; id <= nodes; id++)); do
    etcd_node "$id" "http://127.0.0.1:${ports[id]}" "http://127.0.0.1:${ports[nodes + id]}" \
      "$(joined , "${cluster[@]}")" new
  done
}

# etcd_node ID CLIENT_URL PEER_URL CLUSTER STATE
etcd_node() {
  # shellcheck disable=SC2086 # several options in one variable
  etcd_command "$(etcd_binary)" "node$1" "$work/node$1" "$2" "$3" "$4" --initial-cluster-state "$5" \
    --snapshot-count "$etcd_snapshot_count" ${ETCD_OPTS:-}
  spawn "$1" "${command_line[@]}"
}

# With the heap of its own launcher, 1000 MB, and its own defaults for the rest: forceSync is one.
zookeeper_up() {
  local id file
  free_ports $((3 * nodes))
  client_ports=("${ports[@]:0:nodes}")
  for ((id = 1; id <= nodes; id++)); do
    mkdir -p "$work/node$id"
    echo "$id" >"$work/node$id/myid"
    file=$work/node$id.cfg
    {
      printf 'tickTime=2000\ninitLimit=10\nsyncLimit=5\nadmin.enableServer=false\n'
      printf 'dataDir=%s\nclientPort=%s\nclientPortAddress=127.0.0.1\n' "$work/node$id" "${ports[id]}"
      local other
      for ((other = 1; other <= nodes; other++)); do
        printf 'server.%s=127.0.0.1:%s:%s\n' "$other" "${ports[nodes + other]}" "${ports[2 * nodes + other]}"
      done
    } >"$file"
    spawn "$id" "${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xmx1000m -cp "$(peer_classpath zookeeper)" \
      org.apache.zookeeper.server.quorum.QuorumPeerMain "$file"
  done
}

# It reaches into the JDK by reflection, which has to be allowed from 16 on; and it writes what it finds
# worth writing into the directory in which it was started.
rheakv_up() {
  local id addresses=()
  free_ports "$nodes"
  client_ports=("${ports[@]}")
  for ((id = 1; id <= nodes; id++)); do addresses+=("127.0.0.1:${ports[id]}"); done
  for ((id = 1; id <= nodes; id++)); do
    # shellcheck disable=SC2046 # several options
    spawn "$id" env -C "$work" "${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xmx1000m $(rheakv_java_opts) \
      -cp "$(peer_classpath rheakv)" raftkv.bench.peers.rheakv.RheaKvServer \
      "$(joined , "${addresses[@]}")" "$id" "$work/node$id"
  done
}

rheakv_java_opts() {
  local package
  for package in java.lang java.lang.reflect java.util java.util.concurrent java.nio java.net sun.nio.ch; do
    echo "--add-opens=java.base/$package=ALL-UNNAMED"
  done
  echo "-Dio.netty.tryReflectionSetAccessible=true"
}

# One process that answers and does nothing else.
echo_up() {
  free_ports 1
  client_ports=("${ports[@]}")
  spawn 1 "${JAVA_HOME:+$JAVA_HOME/bin/}java" -Xms512m -Xmx512m -XX:+UseG1GC \
    -cp "$home/bench/target/bench.jar" raftkv.bench.grpc.EchoServer "${ports[1]}"
}
