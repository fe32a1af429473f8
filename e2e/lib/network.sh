# Sourced, not run. Gives node N the network namespace nodeN, with the virtual cable cableN to a
# common switch. The script must first restart itself by the command in `isolated`, so that it changes no
# settings and uses no ports of this machine.
# shellcheck shell=bash disable=SC2154 # shares variables with its callers

isolated=(unshare --net --mount)
if [ "$(id -u)" != 0 ]; then isolated+=(--user --map-root-user); fi

has_namespaces() { "${isolated[@]}" ip link add kvprobe type bridge 2>/dev/null; }

address() { printf '10.77.0.%s' "$1"; }

lay_cables() {
  local id
  # The names of namespaces are files in /run/netns. This mount keeps them apart from those of the machine.
  mount -t tmpfs none /run
  mkdir -p /run/netns
  ip link set lo up
  ip link add switch type bridge
  ip addr add "$(address 254)/24" dev switch
  ip link set switch up
  for ((id = 1; id <= nodes; id++)); do
    ip netns add "node$id"
    ip link add "cable$id" type veth peer name eth0 netns "node$id"
    ip link set "cable$id" master switch up
    ip -n "node$id" link set lo up
    ip -n "node$id" addr add "$(address "$id")/24" dev eth0
    ip -n "node$id" link set eth0 up
  done
}
