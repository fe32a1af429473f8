#!/usr/bin/env bash
# A cluster on a machine that is much too busy: three nodes beside runnable threads, 40 by default. Counts
# the changes of the leader, ends and stops leaders while the machine is busy, and stops one a minute after.
#
#   bench/busy.sh [--seconds N] [--threads N] [--trials N] [--port N] [--build DIR] [--keep]
#
#   --seconds  how long nothing but the busy machine disturbs the nodes (default 600)
#   --threads  how many threads keep the processors busy (default 40)
#   --trials   leaders that are killed, and leaders that are stopped, while the machine is busy (default 3)
#   --port     of the first node; the others have the next two (default 9001)
#   --build    another source tree, built already, whose nodes are measured: to compare two versions
#   --keep     keep the directory with logs and data
#
# Ends with 0 if the leader changed once at most, a stopped one was replaced within 4 s and a killed one
# within 1 s, and a minute after the load a stopped one was noticed within 300 ms. Takes --seconds, a
# minute, and half a minute for each trial.
set -euo pipefail

here=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
home=$here
seconds=600
threads=40
trials=3
port=9001
keep=no

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

while [ $# -gt 0 ]; do
  case $1 in
    --seconds) seconds=${2:-}; shift ;;
    --threads) threads=${2:-}; shift ;;
    --trials) trials=${2:-}; shift ;;
    --port) port=${2:-}; shift ;;
    --build) home=$(cd "${2:-}" && pwd); shift ;;
    --keep) keep=yes ;;
    -h | --help) usage; exit 0 ;;
    *) echo "busy.sh: unknown option '$1'; see --help" >&2; exit 2 ;;
  esac
  shift
done
for number in "$seconds" "$threads" "$trials" "$port"; do
  case $number in '' | *[!0-9]*) echo "busy.sh: '$number' is not a number; see --help" >&2; exit 2 ;; esac
done

. "$here/e2e/lib/cluster.sh"
mkdir -p "$here/bench/target"
work=$(mktemp -d "$here/bench/target/busy.XXXXXX")
declare -a spinners=()
wrong=0

finish() {
  local code=$?
  trap '' INT TERM
  calm_down
  cluster_stop
  clear_work
  exit "$code"
}
trap finish EXIT
trap 'exit 130' INT TERM

# The threads end by themselves if this script is killed.
make_busy() {
  local n
  for ((n = 0; n < threads; n++)); do
    timeout $((seconds + 360 * trials)) sh -c 'while :; do :; done' &
    spinners+=($!)
  done
}

calm_down() {
  local pid
  for pid in ${spinners+"${spinners[@]}"}; do kill "$pid" 2>/dev/null || true; done
  for pid in ${spinners+"${spinners[@]}"}; do wait "$pid" 2>/dev/null || true; done
  spinners=()
}

# count_since MILLIS PATTERN: lines of all nodes' logs.
count_since() {
  local id
  for ((id = 1; id <= nodes; id++)); do log_since "$id" "$1"; done | grep -c -E -e "$2" || true
}

# The leader that the logs tell of: a busy machine needs seconds to start a program that asks.
last_elected() {
  local id
  for ((id = 1; id <= nodes; id++)); do
    node_log "$id" | sed -n "s/.*elected leader for term \([0-9]*\) .*/\1 $id/p"
  done | sort -n | tail -n 1 | cut -d' ' -f2
}

# expect WHAT NUMBER LIMIT UNIT
expect() {
  if [ "$2" -le "$3" ]; then say "  ok: $1: $2$4 (limit $3$4)"; else say "  MISSED: $1: $2$4, more than $3$4"; wrong=1; fi
}

# end_leader SIGNAL PATTERN: millis from the signal to the first line of another node that says so.
end_leader() {
  local line
  ended=$(last_elected)
  ended_at=$(now_ms)
  kill -s "$1" "${pids[$ended]}"
  # shellcheck disable=SC2046 # a list of nodes
  wait_until 20 "another node's line after SIG$1 to leader $ended" has_line "$ended_at" "$2" $(others_of "$ended")
  # shellcheck disable=SC2046
  line=$(first_line "$ended_at" "$2" $(others_of "$ended"))
  took=$(millis_until "$ended_at" "$line")
}

# follows_again ID: it has said so since it was ended.
follows_again() { [[ $(log_since "$1" "$ended_at") =~ (following|elected)\ leader ]]; }

build_if_missing
for ((id = 1; id <= nodes; id++)); do ports[id]=$((port + id - 1)); done
KV_ENDPOINTS=localhost:${ports[1]},localhost:${ports[2]},localhost:${ports[3]}
export KV_ENDPOINTS
for ((id = 1; id <= nodes; id++)); do node_start "$id"; done
await_leader 60s >/dev/null
await_healthy
say "machine: $(sed -n 's/^model name.*: //p' /proc/cpuinfo | sed -n 1p), $(nproc) cores, $(uname -sr)"

# In its first ten seconds a process is late by itself, and nodes ignore it.
sleep 10
say "$threads runnable threads, $seconds s"
busy_from=$(now_ms)
make_busy
sleep "$seconds"
expect "changes of the leader" "$(count_since "$busy_from" 'elected leader for term')" 1 ""
say "  timeouts of followers: $(count_since "$busy_from" 'heartbeat timeout')"

for ((trial = 1; trial <= trials; trial++)); do
  end_leader STOP 'elected leader for term'
  expect "stopped leader replaced" "$took" 4000 " ms"
  kill -s CONT "${pids[$ended]}"
  wait_until 60 "node $ended to follow again" follows_again "$ended"
done
for ((trial = 1; trial <= trials; trial++)); do
  end_leader KILL 'elected leader for term'
  expect "killed leader replaced" "$took" 1000 " ms"
  node_wait "$ended" || true
  node_start "$ended"
  # A busy machine takes its time to start a program.
  if [ "$trial" -lt "$trials" ]; then wait_until 300 "node $ended to follow again" follows_again "$ended"; fi
done

calm_down
say "a minute without them"
sleep 60
end_leader STOP 'heartbeat timeout: no message from leader'
expect "stopped leader noticed" "$took" 300 " ms"
kill -s CONT "${pids[$ended]}"
exit $wrong
