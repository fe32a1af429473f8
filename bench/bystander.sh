#!/usr/bin/env bash
# Measures a bystander's put latency while another client puts the cluster under pressure, beside etcd.
#
#   bench/bystander.sh [--systems LIST] [--rounds N] [--seconds N] [--warm-up N] [--percent N] [SCENARIO...]
#
#   SCENARIO   large-list      list 2,700 values of 100 KB in one response
#              fan-out         put 1 MB to a key with 300 watches
#              replay          20 watches each replay 20 MB
#              idle-leases     hold 175,000 keys, each with its own one-hour lease
#              unread-list     leave a 40 MB response unread
#              nested-watches  open and close 4,000 watches of nested ranges
#              million-keys    list a million keys, then sort them by revision
#              idle            no pressure, as a baseline
#              default: all but idle
#   --systems  default raftkv,etcd; `bench/peers.sh etcd` or ETCD_BIN provides etcd
#   --rounds   default 1, which takes about six minutes
#   --seconds  how long a scenario is repeated back to back (default 6)
#   --warm-up  seconds of small puts on each new cluster, for the JIT compiler (default 30)
#   --percent  scales the numbers of keys and watches down, for a quick check (default 100)
#
# Each round starts three nodes per system with default settings, and the systems take turns in each scenario.
# A scenario runs for two seconds before it is measured. Both clients use etcd's API on the leader. The
# bystander sends 200 puts of 256 bytes per second, and latency counts from when a put was due. "repeats" is how
# often the scenario ran, or its seconds if it only waits. The table is also written to bench_bystander.log.
# Exits with code 1 if a scenario fails.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
. "$home/bin/find-java.sh"
. "$home/bench/systems.sh"
# In the order in which they run. idle-leases is last because its leases stay.
all=(idle fan-out replay unread-list nested-watches large-list million-keys idle-leases)
scenarios=()
systems=(raftkv etcd)
rounds=1
seconds=6
warm_up=30
percent=100
needed_gib=10

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

while [ $# -gt 0 ]; do
  case $1 in
    --systems) IFS=, read -r -a systems <<<"${2:?}"; shift ;;
    --rounds) rounds=${2:?}; shift ;;
    --seconds) seconds=${2:?}; shift ;;
    --warm-up) warm_up=${2:?}; shift ;;
    --percent) percent=${2:?}; shift ;;
    -h | --help) usage; exit 0 ;;
    *)
      [[ " ${all[*]} " == *" $1 "* ]] || die "unknown option or scenario '$1'; see --help"
      scenarios+=("$1")
      ;;
  esac
  shift
done
if [ ${#scenarios[@]} = 0 ]; then scenarios=("${all[@]:1}"); fi
for number in "$rounds" "$seconds" "$warm_up" "$percent"; do
  [[ $number =~ ^([1-9][0-9]?|100)$ ]] || die "expected a number from 1 to 100, not '$number'"
done
for system in "${systems[@]}"; do
  [[ $system =~ ^(raftkv|etcd)$ ]] || die "unknown system '$system': use raftkv or etcd"
  system_is_there "$system" || die "no etcd: run bench/peers.sh etcd, or set ETCD_BIN"
done
find_java
find_jar bench
free_gib=$(df -Pk "$home/bench/target" | awk 'NR == 2 {print int($4 / 1048576)}')
[ "$free_gib" -ge $needed_gib ] || die "$home/bench/target has $free_gib GiB free, and $needed_gib GiB are needed"

work=$(mktemp -d "$home/bench/target/bystander.XXXXXX")
running=()

stop_systems() {
  system_pids=("${running[@]}")
  running=()
  system_down 2>/dev/null
}

trap 'trap "" INT TERM; stop_systems; rmdir "$work"' EXIT
trap 'exit 130' INT TERM
log=$PWD/bench_bystander.log
: >"$log"

say() { printf '%s\n' "$*" | tee -a "$log"; }

row() { say "$(printf '%-15s %-7s %9s %9s %9s %6s %7s %8s' "$@")"; }

# client HEAP ARGUMENT...: without the optimizing compiler, whose threads would compete with the servers.
client() {
  "$java" "-Xms$1" "-Xmx$1" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
    -cp "$jar" raftkv.bench.pressure.PressureMain "${@:2}"
}

declare -A figures endpoints_of
status=0

start_system() {
  mkdir "$work/$1"
  work=$work/$1 system_up "$1"
  running+=("${system_pids[@]}")
  endpoints_of[$1]=$endpoints
  client 256m load "$endpoints" warm-up 100 "$warm_up" >/dev/null
}

# measure SCENARIO SYSTEM: prints a row and stores it in figures.
measure() {
  local found
  if found=$(client 2g load "${endpoints_of[$2]}" "$1" "$percent" "$seconds" | client 256m bystander); then
    figures[$2]=$found
    # shellcheck disable=SC2086 # one column per word
    row "$1" "$2" $found
  else
    row "$1" "$2" failed
    tail -n 3 "$work/$2"/node*.out >&2
    status=1
  fi
}

ratios() { awk '{printf "%.2f %.2f %.2f", $1 / $7, $2 / $8, $3 / $9}' <<<"${figures[raftkv]} ${figures[etcd]}"; }

say "machine: $(sed -n 's/^model name.*: //p' /proc/cpuinfo | sed -n 1p), $(nproc) cores; $percent% of full size"
for system in "${systems[@]}"; do say "$system: $(system_version "$system")"; done
row scenario system 'p50 ms' 'p99 ms' 'max ms' puts failed repeats
for ((round = 1; round <= rounds; round++)); do
  for system in "${systems[@]}"; do start_system "$system"; done
  for scenario in "${all[@]}"; do
    [[ " ${scenarios[*]} " == *" $scenario "* ]] || continue
    figures=()
    for system in "${systems[@]}"; do measure "$scenario" "$system"; done
    # shellcheck disable=SC2046 # one column per word
    if [ ${#figures[@]} = 2 ]; then row "$scenario" ratio $(ratios); fi
  done
  stop_systems
  systems=("${systems[@]:1}" "${systems[0]}")
done
say "took $SECONDS s"
exit $status
