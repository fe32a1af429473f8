#!/usr/bin/env bash
# Checks the requests, lag and size of an off-site copy, and the time of its restore with KV_HEAP=512m against that of one day.
#
#   bench/archive-copy.sh [--days N]
#
#   --days  the age of the copy (default 30). Its last day, at one write a second, is measured
#
# The real archiver runs in virtual time, with a model of a bucket whose requests take 20 ms. Needs the test classes
# of e2e, which 'mvn -B verify' builds. Exits with code 1 if a check fails. The output is also in bench_archive-copy.log.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
days=30

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

. "$home/bench/lib.sh"
. "$home/e2e/lib/programs.sh"

while [ $# -gt 0 ]; do
  case $1 in
    --days) days=${2:-}; shift $(($# > 1)) ;;
    -h | --help) usage; exit 0 ;;
    *) die 2 "unknown option '$1'; see --help" ;;
  esac
  shift
done
require_count --days "$days"
classes=$home/e2e/target/test-classes
[ -d "$classes/raftkv/e2e/archive" ] || die 2 "e2e is not built: mvn -B verify"

begin archive-copy

# measure DAYS DELETES: sets objects and cpu_seconds. The archive is written in memory, to save two fsyncs for each write.
measure() {
  local memory result status=0 index requests lag
  memory=$(mktemp -d /dev/shm/archive-copy.XXXXXX)
  result=$(java -Xmx1g -XX:+UseSerialGC -cp "$classes:$home/kv-server/target/kv-server.jar:$home/kv-cli/target/kv-cli.jar" \
    raftkv.e2e.archive.DaysOfWrites "$memory" "$1" "$2") && cp -r "$memory/copy" "$work/copy" || status=$?
  rm -r "$memory"
  [ $status = 0 ] || fail "the archive was not written"
  read -r index objects requests lag <<<"$result"
  say "days: $1; deletes: $2; at most $requests requests a day; $objects objects"
  [ "$requests" -le 30000 ] || fail "more than 30,000 requests a day"
  check_at_most "lag" "$lag" 15000
  TIMEFORMAT='%R %U %S'
  { time KV_HEAP=512m "$home/bin/kv-server" restore "$work/copy" --id 1 --members 1 --cluster bench \
    --data-dir "$work/restored" >"$work/restore.out" 2>&1; } 2>"$work/time.out" || fail "$(cat "$work/restore.out")"
  check "restored index" "$(sed -n 's/^restored the state at index \([0-9]*\).*/\1/p' "$work/restore.out")" "$index"
  cpu_seconds=$(awk '{print $2 + $3}' "$work/time.out")
  say "  restored in $(cut -d' ' -f1 "$work/time.out") s, $cpu_seconds s of CPU"
  rm -r "$work/copy" "$work/restored"
}

measure 1 true
one_day=$cpu_seconds
measure "$days" false
measure "$days" true
[ "$objects" -le 5000 ] || fail "the copy has more than 5,000 objects"
ratio=$(ratio_of "$cpu_seconds" "$one_day")
awk -v ratio="$ratio" 'BEGIN {exit ratio > 2}' || fail "the restore takes $ratio times as long as that of one day"
say "ok: the restore takes $ratio times as long as that of one day"
