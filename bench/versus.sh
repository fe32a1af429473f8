#!/usr/bin/env bash
# Compares the throughput and server CPU time of small puts and gets with another version, in interleaved pairs.
#
#   bench/versus.sh [--pipelined] [--pairs N] [--seconds N] [--warm-up N] TREE
#
#   TREE         a built source tree of the other version, such as "$(e2e/build-release fb9f2d8)"
#   --pipelined  compare pipelined puts with 256 in flight, instead of unary puts and gets with 64
#   --pairs      pairs per operation (default 5, which takes about four minutes)
#   --seconds    length of each measurement (default 4)
#   --warm-up    seconds of puts per cluster before the first pair, after half as many of gets (default 30)
#
# Both clusters stay up, and this tree's client loads one at a time with 256-byte values. Prints the
# ratio of this version to the other for each pair, and the medians. The output is also in bench_versus.log.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
. "$home/bin/find-java.sh"
pairs=5
seconds=4
cpu_user=servers
warm_up=30
other=
keys=100000
value_bytes=256
operations=(put get)
client=(--target raftkv-client --in-flight 64)

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

while [ $# -gt 0 ]; do
  case $1 in
    --pipelined) operations=(put) client=(--target raftkv-pipeline --in-flight 256) ;;
    --pairs) pairs=${2:?}; shift ;;
    --seconds) seconds=${2:?}; shift ;;
    --warm-up) warm_up=${2:?}; shift ;;
    -h | --help) usage; exit 0 ;;
    -*) die "unknown option '$1'; see --help" ;;
    *) other=$1 ;;
  esac
  shift
done
for number in "$pairs" "$seconds" "$warm_up"; do
  [[ $number =~ ^[1-9][0-9]*$ ]] || die "--pairs, --seconds and --warm-up need a positive whole number, not '$number'"
done
[ -r "$other/kv-server/target/kv-server.jar" ] || die "'$other' is not a built source tree; see --help"
. "$home/bench/lib.sh"
begin versus
declare -A endpoints

# start_version NAME TREE OFFSET: starts a cluster as nodes OFFSET + 1 to OFFSET + 3.
start_version() {
  local id
  for id in 1 2 3; do home=$2 node_start $(($3 + id)); done
  endpoints[$1]=localhost:${ports[$3 + 1]},localhost:${ports[$3 + 2]},localhost:${ports[$3 + 3]}
  KV_ENDPOINTS=${endpoints[$1]} await_healthy 60s
}

# Each takes the options of a load.
this() { KV_ENDPOINTS=${endpoints[this]} put_load this --pids "${pids[1]},${pids[2]},${pids[3]}" "${client[@]}" "$@"; }
other() { KV_ENDPOINTS=${endpoints[other]} put_load other --pids "${pids[4]},${pids[5]},${pids[6]}" "${client[@]}" "$@"; }

nodes=6
cluster_size=3
choose_ports
start_version this "$home" 0
start_version other "$other" 3
for name in this other; do
  $name --operation put --ops $keys
  if [ "${operations[-1]}" = get ]; then $name --operation get --seconds $(((warm_up + 1) / 2)); fi
  $name --operation put --seconds "$warm_up"
done

for operation in "${operations[@]}"; do
  compare_in_pairs "${operation}s" this other --operation "$operation"
done
say "took $((SECONDS - begun)) s"
