#!/usr/bin/env bash
# Checks that a large etcd snapshot is imported completely with KV_HEAP=1g, and that a damaged one is rejected.
#
#   bench/import.sh [--megabytes N]
#
#   --megabytes  size of the snapshot (default 2000). It includes overwritten and deleted keys, and leases
#
# Needs etcd (`bench/peers.sh etcd etcdctl`), GNU time, and four times the snapshot's size plus 2 GB of disk.
# Exits with code 1 if a check fails, and with code 2 if a program is not available. The output is also in
# bench_import.log.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
megabytes=2000
timeout_seconds=60
damaged_exit_code=12

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

. "$home/bench/lib.sh"
# Replaces finish by one that also stops etcd.
. "$home/e2e/lib/programs.sh"
. "$home/e2e/lib/etcd.sh"

while [ $# -gt 0 ]; do
  case $1 in
    --megabytes) megabytes=${2:-}; shift $(($# > 1)) ;;
    -h | --help) usage; exit 0 ;;
    *) die 2 "unknown option '$1'; see --help" ;;
  esac
  shift
done
require_count --megabytes "$megabytes"

require_disk $((2000 + 4 * megabytes)) "$home/bench"
find_etcd
[ -x /usr/bin/time ] || die 2 "install GNU time"
. "$home/bin/find-java.sh"
find_java
find_jar bench
bench_jar=$jar
begin import
snapshot=$work/etcd.db
export KV_HEAP=1g

client() {
  "$java" -Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$bench_jar" raftkv.bench.migration.MigrationMain "$@" |
    quote
}

# Writes its seconds, CPU seconds and peak resident KiB to $work/time.out.
restore() {
  /usr/bin/time --output "$work/time.out" --format '%e %U %S %M' \
    "$home/bin/kv-server" restore "$snapshot" --id 1 --members 1 --cluster from-etcd --data-dir "$work/node1" 2>&1 |
    quote
}

# check_rejected KIND
check_rejected() {
  local code=0
  restore || code=$?
  check "exit code for a $1 file" $code $damaged_exit_code
  [ ! -e "$work/node1" ] || fail "the restore left $work/node1 behind"
  say "  ok: nothing was written"
}

# flip_bit OFFSET: a second call undoes it.
flip_bit() {
  local byte
  byte=$(od -A n -t u1 -j "$1" -N 1 "$snapshot")
  printf '%b' "\\0$(printf %o $((byte ^ 1)))" | dd of="$snapshot" bs=1 seek="$1" conv=notrunc status=none
}

say "fill $(etcd --version | sed -n 1p)"
choose_etcd_url http
start_etcd "$work/etcd" --snapshot-count 500 --quota-backend-bytes $(((1000 + 2 * megabytes) * 1000000))
client fill "$etcd_address" "$megabytes" || fail "etcd was not filled"
quietly etcdctl snapshot save "$snapshot"
bytes=$(stat -c %s "$snapshot")

say "import its snapshot of $((bytes / 1000000)) MB"
restore || fail "the snapshot was not imported"
say "$(awk '{printf "  ok: %.1f s, %.1f s of CPU, peak resident memory %d MiB", $1, $2 + $3, $4 / 1024}' "$work/time.out")"

say "compare a node with etcd"
nodes=1
choose_ports
export KV_ENDPOINTS=127.0.0.1:${ports[1]}
start_nodes
client compare "$etcd_address" "$KV_ENDPOINTS" || fail "the node differs from etcd"
component_kill etcd
cluster_stop
pids=()
rm -r "$work/node1"

say "import it with one flipped bit, and without its second half"
flip_bit $((bytes / 2))
check_rejected damaged
flip_bit $((bytes / 2))
truncate --size $((bytes / 2)) "$snapshot"
check_rejected truncated
say "took $((SECONDS - begun)) s"
