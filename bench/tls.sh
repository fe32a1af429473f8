#!/usr/bin/env bash
# What TLS costs: puts to a cluster that uses it everywhere, and to one without, in turn. Both run all the time,
# because it takes a node more than a minute under load until Java has compiled what it uses, and more with TLS.
#
#   bench/tls.sh [--pairs N]      default 10, which takes eight minutes
#
# Prints the ratio of each pair and their median, which are in bench_tls.log too.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
pairs=10
keys=20000
value_bytes=256

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

while [ $# -gt 0 ]; do
  case $1 in
    --pairs) pairs=${2:?}; shift ;;
    -h | --help) usage; exit 0 ;;
    *) echo "tls.sh: unknown option '$1'; see --help" >&2; exit 2 ;;
  esac
  shift
done
. "$home/bench/lib.sh"
begin tls
certificates=$work/certs
"$home/bin/kv-server" cert init --dir "$certificates" --nodes 1=localhost,2=localhost,3=localhost >/dev/null
"$home/bin/kv-server" cert client load --dir "$certificates" >/dev/null

# use FOLDER: whose certificate the programs that are started next have; none without a folder.
use() {
  local own=${1:+$certificates/$1}
  export KV_TLS_CA=${own:+$own/ca.crt} KV_TLS_CERT=${own:+$own/tls.crt} KV_TLS_KEY=${own:+$own/tls.key}
}

# call NAME: whom the programs that are started next talk to, plain or tls.
call() {
  local first=1
  if [ "$1" = tls ]; then first=4; fi
  if [ "$1" = tls ]; then use client-load; else use ''; fi
  export KV_ENDPOINTS=localhost:${ports[first]},localhost:${ports[first + 1]},localhost:${ports[first + 2]}
}

client_warm_up() { echo 60000; }

# Nodes 1 to 3 are a cluster without TLS, and 4 to 6 one with it.
nodes=6
cluster_size=3
choose_ports
for id in 1 2 3; do
  use ''
  node_start $id
  use "node$id"
  node_start $((3 + id))
done
for name in plain tls; do
  call $name
  await_healthy 60s
  put_load $name --target raftkv-client --seconds 75 --in-flight 64
  tell "$name, not counted" $name
done

measure() {
  call "$1"
  put_load "$1" --target raftkv-client --seconds 8 --in-flight 64
  tell "$1" "$1"
}

ratios=()
for ((pair = 1; pair <= pairs; pair++)); do
  if ((pair % 2)); then order='plain tls'; else order='tls plain'; fi
  for name in $order; do measure "$name"; done
  ratio=$(ratio_of "$(rate_of tls)" "$(rate_of plain)")
  ratios+=("$ratio")
  say "pair $pair: with TLS $ratio of the puts"
done
say "median $(median "${ratios[@]}")"
