# Sourced by cluster.sh, not run. Starts the nodes and etcd members of all demonstrations.
# Expects the variables home (the source tree), work (a directory), nodes and ports, and perhaps
# second_ports for --client-port.
#
# Nodes are numbered from 1. With cluster_size=3, nodes 4 to 6 are a second cluster, in which their ids are 1 to 3.
# shellcheck shell=bash disable=SC2034,SC2154 # shares variables with its callers

is_port_free() { ! (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# launch NAME COMMAND...: runs the command in the background, with its output in $work/NAME.out. $! is its process id.
launch() { "${@:2}" >>"$work/$1.out" 2>&1 </dev/null & }

id_of() { echo $((${cluster_size:-0} ? ($1 - 1) % cluster_size + 1 : $1)); }

# peers_of NUMBER: prints the ports of the other founders of the node's cluster.
peers_of() {
  local first=$(($1 - $(id_of "$1") + 1)) other list=
  for ((other = first; other < first + ${cluster_size:-$nodes}; other++)); do
    if [ $other != "$1" ]; then list=$list,${ports[other]}; fi
  done
  printf '%s' "${list#,}"
}

# node_command NUMBER OPTION...: sets the array command_line.
node_command() {
  command_line=("$home/bin/kv-server" --id "$(id_of "$1")" --port "${ports[$1]}" --data-dir "$work/node$1" "${@:2}")
  if [ -n "${second_ports[$1]:-}" ]; then command_line+=(--client-port "${second_ports[$1]}"); fi
}

# founder_command NUMBER OPTION...: the same, with the node's peers.
founder_command() {
  local peers
  peers=$(peers_of "$1")
  node_command "$@" ${peers:+--peers "$peers"}
}

# etcd_command PROGRAM NAME DIRECTORY CLIENT_URL PEER_URL CLUSTER OPTION...: sets the array command_line.
etcd_command() {
  command_line=("$1" --name "$2" --data-dir "$3" --listen-client-urls "$4" --advertise-client-urls "$4"
    --listen-peer-urls "$5" --initial-advertise-peer-urls "$5" --initial-cluster "$6" "${@:7}")
}
