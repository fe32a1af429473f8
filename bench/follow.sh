#!/usr/bin/env bash
# Measures what a continuous backup costs, in interleaved pairs: the update rate, and the CPU time per update of the
# three nodes and the archiver together, with and without 'kv-cli backup --follow'.
#
#   bench/follow.sh [--pairs N] [--seconds N] [--warm-up N]
#
#   --pairs    pairs of measurements (default 4; the whole run then takes about two minutes)
#   --seconds  length of each measurement (default 5)
#   --warm-up  seconds of load with the archiver before the first pair (default 10)
#
# 64 puts with 256-byte values are in flight. The archive is on the nodes' disk. One archiver serves all pairs, so that
# its code is compiled; it is suspended for the other side of a pair, and catches up before it is measured again. The
# output is also in bench_follow.log.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
. "$home/bin/find-java.sh"
. "$home/bench/systems.sh"
pairs=4
seconds=5
warm_up=10
keys=10000
value_bytes=256

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

while [ $# -gt 0 ]; do
  case $1 in
    --pairs) pairs=${2:?}; shift ;;
    --seconds) seconds=${2:?}; shift ;;
    --warm-up) warm_up=${2:?}; shift ;;
    -h | --help) usage; exit 0 ;;
    *) die "unknown option '$1'; see --help" ;;
  esac
  shift
done
for number in "$pairs" "$seconds" "$warm_up"; do
  [[ $number =~ ^[1-9][0-9]*$ ]] || die "--pairs, --seconds and --warm-up need a positive whole number, not '$number'"
done
. "$home/bench/lib.sh"
begin follow
archiver=

end() {
  local code=$?
  if [ -n "$archiver" ]; then kill -KILL "$archiver" && wait "$archiver" || true; fi 2>/dev/null
  (exit $code) && finish || finish
}
trap end EXIT

# load NAME OPTION...: each load is a new JVM, which warms up for half the length of a measurement.
load() {
  put_load "$@" --pids "${pids[1]},${pids[2]},${pids[3]},$archiver" --in-flight 64 \
    --warm-up-seconds "$(awk -v s="$seconds" 'BEGIN {print s / 2}')"
}

# Waits until the archive has a base, and its log contains a new write.
await_archive() {
  local marker=marker-$RANDOM$RANDOM tries newest
  for ((tries = 0; tries < 120; tries++)); do
    cli put bench-marker "$marker" >/dev/null
    sleep 1
    newest=$(find "$work/archive" -name 'log-*.seg' | sort | tail -n 2)
    # shellcheck disable=SC2086 # two names
    if [ -n "$newest" ] && grep -q "$marker" $newest && compgen -G "$work/archive/base-*.snap" >/dev/null; then return; fi
  done
  fail "the archiver does not catch up: $(tail -n 3 "$work/archiver.out")"
}

following() {
  local lines
  kill -CONT "$archiver"
  await_archive
  lines=$(wc -l <"$work/archiver.out")
  load following "$@"
  await_archive
  if tail -n +$((lines + 1)) "$work/archiver.out" | grep WARN; then say "  the archiver was interrupted during this load"; fi
}

# A node stops sending to a suspended archiver as soon as its flow-control window is full.
alone() {
  kill -STOP "$archiver"
  load alone "$@"
}

start_cluster
"$home/bin/kv-cli" backup --follow "$work/archive" --keep 1 >"$work/archiver.out" 2>&1 &
archiver=$!
following --seconds "$warm_up"
compare_in_pairs "updates while following" following alone
say "took $((SECONDS - begun)) s"
