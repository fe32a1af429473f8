#!/usr/bin/env bash
# Runs the benchmarks on loopback, in about two hours. Run it on an otherwise idle machine.
#
#   bench/all.sh [PART...]    default: all parts, in the order below
#
#   warm           Kubernetes-style load on 100 MB, against etcd, on clusters that take turns; memory at equal rates
#   control-plane  the same on new clusters: the first writes, a planned restart, and an idle cluster
#   small-values   puts and gets against etcd, ZooKeeper and RheaKV
#   overload       a bystander beside clients that overload a node
#   flood          the requests that take the most heap, on a nearly full store
#   bystander      a bystander beside a heavy client, against etcd
#   cold-starts    elections in 20 starts under full load
#   attribution    the cost of the counters behind kv-cli top and the slow-request log
#   key-browser    the pages of kv-cli ui with a million keys
#   large          the control-plane load on 2 GB, against etcd
#
# Each part replaces its files in bench/results. bench/peers.sh must have fetched the other systems.
# BENCH_BASELINE adds another version to the part warm: the absolute path of its built source tree.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
bench=$home/bench
results=$bench/results
all=(warm control-plane small-values overload flood bystander cold-starts attribution key-browser large)

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

measure() {
  case $1 in
    control-plane)
      "$bench/control-plane.sh" --rounds 3 --compact-seconds 10 --phases cold,load,warm-up:20,sigterm:6
      "$bench/control-plane.sh" --phases idle:25
      ;;
    warm)
      # Each turn starts with a warm-up: after a wait, etcd often runs at half its rate for some seconds.
      "$bench/control-plane.sh" --rounds 5 --compact-seconds 10 --phases load,warm-up:40,watchers:4,unpaged:3 \
        --turns warm-up:12,updates:10,watchers:3,list:3,unpaged:3 ${BENCH_BASELINE:+--baseline "$BENCH_BASELINE"}
      "$bench/control-plane.sh" --rounds 5 --compact-seconds 10 --rate 1500 --phases load,warm-up:20 \
        --turns warm-up:10,updates:10
      ;;
    small-values)
      rm -f "$results/levels.jsonl"
      "$bench/compare.sh" --run . --no-rest --rounds 5 --seconds 5 --levels get:256,put:256,put:1
      rm "$results"/*.md
      ;;
    overload)
      "$bench/bystander.sh" --systems raftkv --warm-up 24 --seconds 3 --apis etcd,kv --placements LL,FF \
        watch-churn unread-connections large-txns
      ;;
    flood)
      "$bench/flood.sh"
      # The fullest key indexes that the sizing table puts into these heaps.
      "$bench/flood.sh" --heap 512m --percent 58
      "$bench/flood.sh" --heap 1g --percent 63
      ;;
    bystander) "$bench/bystander.sh" --seconds 12 ;;
    cold-starts) "$bench/cold-starts.sh" ;;
    attribution) "$bench/jmh.sh" ;;
    key-browser) "$bench/ui.sh" ;;
    large)
      "$bench/control-plane.sh" --rounds 3 --sizes 2g --compact-seconds 10 --seconds 15 \
        --phases load,warm-up,updates,watchers:5,list:5
      ;;
  esac
}

case ${1:-} in -h | --help) usage; exit 0 ;; esac
if [ $# -eq 0 ]; then set -- "${all[@]}"; fi
for part; do
  [[ " ${all[*]} " == *" $part "* ]] || { echo "all.sh: unknown part '$part'; see --help" >&2; exit 2; }
done

# A rebuild invalidates the class data cache, without which a node starts more slowly and needs more memory.
"$home/bin/make-archives" --if-missing

# The scripts write their own logs to the current directory.
mkdir -p "$bench/target" "$results"
cd "$bench/target"
for part; do
  measure "$part" 2>&1 | sed -u "s|$home|.|g" | tee "$results/$part.txt"
done
