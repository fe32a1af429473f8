#!/usr/bin/env bash
# Measures a bystander's latency while another client puts the cluster under pressure, beside etcd.
#
#   bench/bystander.sh [OPTION...] [SCENARIO...]
#
#   The default scenarios, and the seconds from one repetition to the next:
#     fan-out             2  put 1 MB to a key with 300 watches
#     replay              2  20 watches each replay 20 MB
#     unread-list            leave a 40 MB response unread
#     nested-watches      3  open and close 4,000 watches of nested ranges
#     large-list          3  list 2,700 values of 100 KB in one response
#     million-keys        6  list a million keys, then sort them by revision (only in etcd's API)
#     idle-leases            hold 175,000 keys, each with its own one-hour lease
#   Overload, for --systems raftkv:
#     watch-churn         1  nested-watches, eight times in a row
#     unread-connections  6  four connections each request 1,000 lists of 1 MB, and read nothing
#     large-txns         10  1,000 transactions at once, each with a put and a read of 9,000 keys
#     large-deletes       6  write 20 groups of 9,000 keys, then revoke or delete all at once
#     large-puts          3  200 puts of 1 MB at once, on 8 connections
#     many-puts           3  16,000 small puts at once, on 16 connections
#   idle is a baseline without pressure.
#
#   --systems     default raftkv,etcd; `bench/peers.sh etcd` or ETCD_BIN provides etcd
#   --apis        of both clients: etcd (default), kv, or both. kv needs --systems raftkv
#   --placements  a list of two letters each: the node of the heavy client, and that of the bystander.
#                 L is the leader, F a follower, O the other follower (default LL)
#   --rounds      default 1, which takes about five minutes
#   --seconds     how long a scenario is measured; at least one repetition (default 6)
#   --warm-up     seconds of small requests on each new cluster, for the JIT compiler; divided among
#                 the APIs and nodes in use (default 30)
#   --percent     scales the numbers of keys and watches down, for a quick check (default 100)
#
# Each round starts three nodes per system with default settings, and the systems take turns in each scenario.
# Both get the same load: one unmeasured repetition, then the same number on the same schedule. "seconds" shows
# whether a system kept up. Each second, the bystander sends 200 puts and 100 linearizable gets of 256 bytes;
# in unread-connections, 20 gets of 100 KB. Latency is in milliseconds, from when a request was due.
# The table is also written to bench_bystander.log. Exits with code 1 if a scenario fails.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
. "$home/bin/find-java.sh"
. "$home/bench/systems.sh"
# In the order in which they run. The leases of idle-leases stay.
defaults=(fan-out replay unread-list nested-watches large-list million-keys idle-leases)
all=(idle watch-churn unread-connections large-txns large-deletes large-puts many-puts "${defaults[@]}")
apis=(etcd)
placements=(LL)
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
    --apis) IFS=, read -r -a apis <<<"${2:?}"; shift ;;
    --placements) IFS=, read -r -a placements <<<"${2:?}"; shift ;;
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
if [ ${#scenarios[@]} = 0 ]; then scenarios=("${defaults[@]}"); fi
for number in "$rounds" "$seconds" "$warm_up" "$percent"; do
  [[ $number =~ ^([1-9][0-9]?|100)$ ]] || die "expected a number from 1 to 100, not '$number'"
done
for system in "${systems[@]}"; do
  [[ $system =~ ^(raftkv|etcd)$ ]] || die "unknown system '$system': use raftkv or etcd"
  system_is_there "$system" || die "no etcd: run bench/peers.sh etcd, or set ETCD_BIN"
done
for api in "${apis[@]}"; do
  [[ $api =~ ^(etcd|kv)$ ]] || die "unknown API '$api': use etcd or kv"
  [[ $api = etcd || ${systems[*]} = raftkv ]] || die "--apis kv needs --systems raftkv"
done
for placement in "${placements[@]}"; do
  [[ $placement =~ ^[LFO][LFO]$ ]] || die "unknown placement '$placement': use two of the letters L, F and O"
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

row() { say "$(printf '%-18s %-7s %-7s %8s %8s %8s %8s %8s %6s %7s %7s' "$@")"; }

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
  local api node used
  mapfile -t used < <(printf %s "${placements[@]}" | fold -w 1 | sort -u)
  local each=$(((warm_up - 1) / (${#apis[@]} * ${#used[@]}) + 1))
  for api in "${apis[@]}"; do
    for node in "${used[@]}"; do
      client 256m load "$api" "$endpoints" "$node$node" warm-up 100 "$each" >/dev/null
    done
  done
}

# measure SCENARIO API PLACEMENT SYSTEM: prints a row and stores it in figures.
measure() {
  local found
  if found=$(client 2g load "$2" "${endpoints_of[$4]}" "$3" "$1" "$percent" "$seconds" |
    client 256m bystander "$2" "$1"); then
    figures[$4]=$found
    # shellcheck disable=SC2086 # one column per word
    row "$1" "$2/$3" "$4" $found
  else
    row "$1" "$2/$3" "$4" failed
    tail -n 3 "$work/$4"/node*.out >&2
    status=1
  fi
}

ratios() { awk '{for (i = 1; i <= 5; i++) printf "%.2f ", $i / $(i + 8)}' <<<"${figures[raftkv]} ${figures[etcd]}"; }

# compare SCENARIO API PLACEMENT
compare() {
  local system
  figures=()
  for system in "${systems[@]}"; do measure "$@" "$system"; done
  # shellcheck disable=SC2046 # one column per word
  if [ ${#figures[@]} = 2 ]; then row "$1" "$2/$3" ratio $(ratios); fi
}

say "machine: $(sed -n 's/^model name.*: //p' /proc/cpuinfo | sed -n 1p), $(nproc) cores; $percent% of full size"
for system in "${systems[@]}"; do say "$system: $(system_version "$system")"; done
row scenario clients system 'put p50' 'put p99' 'put max' 'get p99' 'get max' failed repeats seconds
for ((round = 1; round <= rounds; round++)); do
  for system in "${systems[@]}"; do start_system "$system"; done
  for scenario in "${all[@]}"; do
    [[ " ${scenarios[*]} " == *" $scenario "* ]] || continue
    for api in "${apis[@]}"; do
      for placement in "${placements[@]}"; do compare "$scenario" "$api" "$placement"; done
    done
  done
  stop_systems
  systems=("${systems[@]:1}" "${systems[0]}")
done
say "took $SECONDS s"
exit $status
