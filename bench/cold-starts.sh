#!/usr/bin/env bash
# Counts the elections in cold starts under full load. Each start is a new cluster of three nodes with default
# settings. The load begins as soon as they serve: in half of the starts 64 clients create keys one by one, and
# in the others eight transactions of 256 KiB are in flight. A cluster's first election does not count.
#
#   bench/cold-starts.sh [--starts N] [--programs DIR]
#
#   --starts    in total (default 20, about four minutes on two cores)
#   --programs  use bin/ of another source tree or installation
#
# Exits with code 1 and keeps the nodes' logs if there was an election or a load failed.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
starts=20
programs=$home

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

die() {
  echo "cold-starts.sh: $*; see --help" >&2
  exit 2
}

while [ $# -gt 0 ]; do
  case $1 in
    --starts) starts=${2:-}; shift ;;
    --programs) programs=${2:-}; shift ;;
    -h | --help) usage; exit 0 ;;
    *) die "unknown option '$1'" ;;
  esac
  shift || true
done
[[ $starts =~ ^[1-9][0-9]{0,3}$ ]] || die "--starts needs a number from 1 to 9999"
[ -x "$programs/bin/kv-server" ] || die "'$programs' has no bin/kv-server"
programs=$(cd "$programs" && pwd)

"$programs/bin/make-archives" --if-missing
mkdir -p "$home/bench/target"
work=$(mktemp -d "$home/bench/target/cold-starts.XXXXXX")
cd "$work"
failed=no
total=0

# measure NAME STARTS OPTION...: runs that many rounds of control-plane.sh, and reads the logs of each cluster.
measure() {
  local name=$1 rounds=$2 logs leaders elections=0
  if [ "$rounds" -eq 0 ]; then return; fi
  "$home/bench/control-plane.sh" --systems raftkv --programs "$programs" --rounds "$rounds" --dir "$name" \
    --keep logs --timeout-seconds 120 "${@:3}" | grep --line-buffered '^raftkv ' || failed=yes
  for logs in "$name"/*-logs-*; do
    leaders=$(cat "$logs"/node*.out | grep -c ' elected leader for term ' || true)
    if [ "$leaders" -eq 0 ]; then failed=yes; else elections=$((elections + leaders - 1)); fi
  done
  echo "$name: $elections elections in $rounds cold starts"
  total=$((total + elections))
}

measure small-values $(((starts + 1) / 2)) --phases cold --cold-writes 15000 --value-bytes 256
measure bulk-load $((starts / 2)) --phases load --sizes 150m
echo "$total elections in $starts cold starts; took $SECONDS s"
if [ $total -gt 0 ] || [ $failed = yes ]; then
  echo "FAILED; the logs are in $work"
  exit 1
fi
rm -rf "$work"
