#!/usr/bin/env bash
# Checks that many leases are cheap and survive failovers, on three nodes with default settings:
#
#   bench/leases.sh [--keys N] [--leases N] [--kills N] [PART...]
#
#   PART      idle     keys with a one-hour TTL: each idle node writes under 20 KB/s, and there is no election,
#                      also under a new leader
#             renewed  leases with a 20 s TTL that a client renews: none expires while leaders are killed
#             default: both
#   --keys    for idle; default 500000
#   --leases  for renewed; default 10000
#   --kills   for renewed; default 10
#
# Exits with code 1 if a check fails. The output is also in bench_leases.log. Takes about three minutes.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
keys=500000
leases=10000
kills=10
parts=
idle_seconds=10
max_bytes_per_second=20000
ttl_seconds=20

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

while [ $# -gt 0 ]; do
  case $1 in
    --keys | --leases | --kills)
      [[ ${2:-} =~ ^[1-9][0-9]{0,6}$ ]] || { echo "leases.sh: $1 needs a number from 1 to 9999999" >&2; exit 2; }
      printf -v "${1#--}" %s "$2"
      shift
      ;;
    -h | --help) usage; exit 0 ;;
    idle | renewed) parts="$parts $1" ;;
    *) echo "leases.sh: unknown option '$1'; see --help" >&2; exit 2 ;;
  esac
  shift
done
. "$home/bench/lib.sh"
begin leases
. "$home/bin/find-java.sh"
find_java
[ -r "$home/bench/target/bench.jar" ] || fail "bench is not built: mvn -B -DskipTests package"

# client PART COUNT TTL_SECONDS
client() {
  "$java" -Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$home/bench/target/bench.jar" \
    raftkv.bench.leases.LeasesMain "$1" "$KV_ENDPOINTS" "$2" "$3"
}

# Prints the bytes per second and node that reach the device in the next SECONDS, including other programs' writes.
# /proc/PID/io is useless here: it can charge a whole 1 MiB folio for a 4 KiB write.
write_rate() {
  local stat before after
  stat=/sys/dev/block/$(findmnt -rno MAJ:MIN -T "$home/bench/target")/stat
  sync
  read -r -a before <"$stat" || return 1
  sleep "$1"
  read -r -a after <"$stat"
  echo $(((after[6] - before[6]) * 512 / $1 / 3))
}

elections_since() { count_since "$1" 'became candidate'; }

# Silent leases are recorded once, and a snapshot may follow.
has_settled() {
  local rate
  rate=$(write_rate 3) || fail "bench/target is not on a block device"
  [ "$rate" -lt 100000 ]
}

check_idle_writes() {
  local rate
  rate=$(write_rate $idle_seconds)
  [ "$rate" -lt $max_bytes_per_second ] || fail "an idle node writes $rate bytes/s"
  say "  ok: an idle node writes $rate bytes/s"
}

measure_idle() {
  local since
  client idle "$keys" 3600 || fail "the keys were not stored"
  since=$(now_ms)
  say "$keys keys with a TTL are stored after $((SECONDS - begun)) s"
  wait_until 30 "the writes to settle" has_settled
  check_idle_writes
  check "elections" "$(elections_since "$since")" 0

  say "under a new leader"
  since=$(now_ms)
  cli transfer >/dev/null || fail "leadership was not transferred"
  check_idle_writes
  check "elections, including the transfer" "$(elections_since "$since")" 1
  check "keys" "$(cli count idle/)" "$keys"
  check_hashes
}

# From the logs, which is faster than asking the nodes.
last_elected() {
  local id
  for id in 1 2 3; do echo "$(term_led_by "$id") $id"; done | awk 'NF == 2' | sort -n | awk 'END {print $2}'
}

measure_renewed() {
  local round alive victim since input
  coproc holder { client renewed "$leases" $ttl_seconds; }
  input=${holder[1]}
  read -r -u "${holder[0]}" alive || fail "the leases were not granted"
  check "leases granted" "$alive" "$leases"
  for ((round = 1; round <= kills; round++)); do
    victim=$(last_elected)
    since=$(now_ms)
    node_signal "$victim" KILL
    node_wait "$victim" || true
    node_start "$victim"
    # In this time the new leader records the leases that it has not renewed yet.
    sleep 3
    until has_line "$since" 'following leader|elected leader' "$victim"; do
      [ $(($(now_ms) - since)) -lt 30000 ] || fail "node $victim did not rejoin within 30 s"
      sleep 0.2
    done
    has_line "$since" 'elected leader' 1 2 3 || fail "node $victim was not the leader"
    say "kill $round: node $victim is back after $(($(now_ms) - since)) ms"
  done
  # A lease that is no longer renewed expires in this time.
  sleep $((ttl_seconds + 1))
  echo >&"$input"
  read -r -u "${holder[0]}" alive || fail "the client has exited"
  say "  $(count_since 0 'elected leader') leaders were elected"
  check "leases alive for their holder" "$alive" "$leases"
  check "their keys" "$(cli count renewed/)" "$leases"
  check_hashes
  exec {input}>&-
}

for part in ${parts:-idle renewed}; do
  start_cluster
  "measure_$part"
  cluster_stop
  rm -rf "$work"/node*
done
say "took $((SECONDS - begun)) s"
