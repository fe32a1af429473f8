#!/usr/bin/env bash
# Checks that an archive is restored with KV_HEAP=1g, and exported for etcd with KV_HEAP=512m, in time linear in
# its size.
#
#   bench/restore.sh [--megabytes N | --days N]
#
#   --megabytes  size of the largest base backup, and of the log after it (default 2000). A quarter of that
#                is measured too
#   --days       instead, restore with KV_HEAP=512m from a copy that has a file for every second of that many days.
#                Each day needs 87,000 inodes and 400 MB
#
# One node stores values of 64 kB, and then overwrites each once while 'kv-cli backup --follow' runs. Needs GNU time,
# etcdutl (`bench/peers.sh etcd etcdctl`; not with --days), and six times the size plus 2 GB of disk. Exits with code 1 if a
# check fails. The output is also in bench_restore.log.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
megabytes=2000
days=
timeout_seconds=180
value_bytes=64000

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

. "$home/bench/lib.sh"
# Replaces finish by one that also stops the archiver.
. "$home/e2e/lib/programs.sh"
. "$home/e2e/lib/etcd.sh"

while [ $# -gt 0 ]; do
  case $1 in
    --megabytes) megabytes=${2:-}; shift $(($# > 1)) ;;
    --days) days=${2:-}; require_count --days "$days"; shift $(($# > 1)) ;;
    -h | --help) usage; exit 0 ;;
    *) die 2 "unknown option '$1'; see --help" ;;
  esac
  shift
done
require_count --megabytes "$megabytes"
[ "$megabytes" -ge 4 ] || die 2 "--megabytes must be at least 4"

require_disk $((2000 + (days > 0 ? 400 * days : 6 * megabytes))) "$home/bench"
[ -x /usr/bin/time ] || die 2 "install GNU time"
[ -n "$days" ] || find_etcd
begin restore
archive=$work/archive
nodes=1
export KV_HEAP=1g

write_all_keys() {
  quietly "$home/bench/run" writes --endpoints "$KV_ENDPOINTS" --keys "$keys" --ops "$keys" --warm-up 0 \
    --value-bytes $value_bytes --in-flight 4
}

has_base() { compgen -G "$archive/base-*.snap" >/dev/null; }

# has_log_of INDEX: a segment's name ends with its last index.
has_log_of() {
  local last
  last=$(find "$archive" -name 'log-*.seg' | sed 's/.*-0*\([0-9]*\)\.seg/\1/' | sort -n | tail -n 1)
  [ "${last:-0}" -ge "$1" ]
}

# Sets stored_keys.
make_archive() {
  local index
  choose_ports
  export KV_ENDPOINTS=127.0.0.1:${ports[1]}
  start_nodes
  await_newest_level
  write_all_keys
  component_start_as archiver "$home/bin/kv-cli" backup --follow "$archive"
  eventually "the archive has a base" has_base
  write_all_keys
  index=$(cli put last write -o json | sed 's/.*"mod_index":\([0-9]*\).*/\1/')
  stored_keys=$(cli count '' -o json | sed 's/.*"count":\([0-9]*\).*/\1/')
  eventually "the archive reaches index $index" has_log_of "$index"
  component_kill archiver
  cluster_stop
  pids=()
  rm -r "$work/node1"
  check "base backups" "$(find "$archive" -name 'base-*.snap' | wc -l)" 1
}

# timed TOOL ARGUMENT...: runs a tool of kv-server on the archive. Its output is in $work/tool.out.
timed() {
  /usr/bin/time --output "$work/time.out" --format '%e %U %S %M' "$home/bin/kv-server" "$1" "$archive" "${@:2}" 2>&1 |
    tee "$work/tool.out" | quote || fail "kv-server $1 failed"
  say "$(awk '{printf "  %.1f s, %.1f s of CPU, peak resident memory %d MiB", $1, $2 + $3, $4 / 1024}' "$work/time.out")"
  check "warnings" "$(grep -v "etcd's default quota" "$work/tool.out" | grep -c warning)" 0
}

restore() { timed restore --id 1 --members 1 --data-dir "$work/restored" "$@"; }

restored_index() { sed -n 's/^restored the state at index \([0-9]*\):.*/\1/p' "$work/tool.out"; }

measure_aged_copy() {
  [ "$(df --output=iavail "$work" | tail -n 1)" -gt $((87000 * days)) ] || die 2 "$work has too few free inodes"
  [ -r "$home/kv-server/target/test-classes/raftkv/admin/AgedCopy.class" ] ||
    die 2 "build the tests first: mvn -B -DskipTests package"
  export KV_HEAP=512m
  "${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp "$home/kv-server/target/test-classes:$home/kv-server/target/kv-server.jar" \
    raftkv.admin.AgedCopy "$archive" "$days"
  say "a copy of $days days, with $(find "$archive" -type f | wc -l) files"
  restore
  check "index of the end" "$(restored_index)" $((86400 * days + 2))
  rm -r "$work/restored"
  restore --until 2026-01-01T12:00:00Z
  check "index of the first noon" "$(restored_index)" 43202
  timed verify --replay
}

# cpu_per_gb MEGABYTES: of the last tool, for an archive of twice that size.
cpu_per_gb() { awk -v mb="$1" '{printf "%.1f", ($2 + $3) * 500 / mb}' "$work/time.out"; }

# measure MEGABYTES: appends to restore_costs and export_costs.
measure() {
  keys=$(($1 * 1000000 / value_bytes))
  say "a base of $1 MB, and $1 MB of log"
  make_archive
  restore
  check "restored keys" "$(sed -n 's/^restored .*: \([0-9,]*\) keys.*/\1/p' "$work/tool.out" | tr -d ,)" "$stored_keys"
  restore_costs+=("$(cpu_per_gb "$1")")
  say "  ${restore_costs[-1]} s of CPU per GB"
  rm -r "$work/restored"

  KV_HEAP=512m timed export-etcd --output "$work/etcd.db"
  export_costs+=("$(cpu_per_gb "$1")")
  say "  ${export_costs[-1]} s of CPU per GB, for a snapshot of $(($(stat -c %s "$work/etcd.db") / 1000000)) MB"
  check "exported keys" "$(sed -n 's/^exported .* keys: \([0-9]*\),.*/\1/p' "$work/tool.out")" "$stored_keys"
  rm -r "$archive"
  quietly etcdutl snapshot status "$work/etcd.db"
  quietly etcdutl snapshot restore "$work/etcd.db" --data-dir "$work/etcd"
  say "  ok: etcdutl checks and restores it"
  rm -r "$work/etcd" "$work/etcd.db"
}

# check_linear TOOL SMALLEST LARGEST: compares CPU time, because the elapsed time depends on what else uses the disk.
# Quadratic growth would give a ratio of 4.
check_linear() {
  local ratio
  ratio=$(ratio_of "$3" "$2")
  awk -v ratio="$ratio" 'BEGIN {exit ratio > 1.5}' || fail "$1: a GB of the largest archive takes $ratio times as long"
  say "ok: $1: a GB of the largest archive takes $ratio times as long as one of the smallest"
}

if [ -n "$days" ]; then
  measure_aged_copy
  exit
fi
restore_costs=()
export_costs=()
measure $((megabytes / 4))
measure "$megabytes"
check_linear restore "${restore_costs[0]}" "${restore_costs[-1]}"
check_linear export-etcd "${export_costs[0]}" "${export_costs[-1]}"
say "took $((SECONDS - begun)) s"
