#!/usr/bin/env bash
# Compares kv-client's throughput and the start of `kv-cli get` with another version, in interleaved pairs.
#
#   bench/clients.sh TREE
#
#   TREE  a built source tree of the other version, such as "$(e2e/build-release fb9f2d8)"
#
# Both versions' clients use one cluster of this tree, with 256-byte values and 64 requests in flight. Prints the ratios
# of this version to the other for each pair, also of the client's CPU time per operation, and their medians. Takes about
# three minutes, and needs an idle machine. The output is also in bench_clients.log.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
. "$home/bin/find-java.sh"
pairs=5
seconds=4
cpu_user=client
starts=15
keys=20000
value_bytes=256
tree=${1:-}

if [ $# != 1 ] || [ ! -r "$tree/bench/target/bench.jar" ]; then
  sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0" >&2
  exit 2
fi
. "$home/bench/lib.sh"
begin clients
# Each load is a new JVM, in which the optimizing compiler would take more CPU time than the client.
export BENCH_JAVA_OPTS=${BENCH_JAVA_OPTS:--XX:TieredStopAtLevel=1}

# Each takes the options of a load.
this() { put_load this --target raftkv-client --in-flight 64 "$@"; }
other() { home=$tree put_load other --target raftkv-client --in-flight 64 "$@"; }

# get_millis TREE: how long that tree's kv-cli takes for a get.
get_millis() {
  local before
  before=$(date +%s%N)
  "$1/bin/kv-cli" get started >/dev/null
  echo $((($(date +%s%N) - before) / 1000000))
}

for each in "$home" "$tree"; do "$each/bin/make-archives" --if-missing; done
start_cluster
this --operation put --ops $keys
this --operation get --seconds 5
this --operation put --seconds 15
for operation in put get; do compare_in_pairs "${operation}s" this other --operation $operation; done

"$home/bin/kv-cli" put started yes >/dev/null
ratios=()
for ((pair = 1; pair <= starts; pair++)); do
  ours=$(get_millis "$home")
  theirs=$(get_millis "$tree")
  ratios+=("$(ratio_of "$ours" "$theirs")")
  say "kv-cli get, pair $pair: $ours ms against $theirs ms, ratio ${ratios[-1]}"
done
say "kv-cli get: median ratio of time $(median "${ratios[@]}")"
