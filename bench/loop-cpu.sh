#!/usr/bin/env bash
# Measures the CPU time per operation of a leader's event loop, and of its whole process, with mutual TLS.
#
#   bench/run loop-cpu [--warm-up N] [--rounds N] TARGET...
#
#   TARGET     "port" or "client-port" for that port of this tree, or a built source tree of another version, such as
#              "$(e2e/build-release 0de3e13f)"
#   --warm-up  seconds of each workload before the first one is measured (default 10)
#   --rounds   how often each workload of each target is measured, for a second (default 13)
#
# Each target gets a cluster of three nodes, and the clusters take turns. Prints the medians of the microseconds per
# operation and of the rate, each with its ratio to the first target. Takes about four minutes per target. Needs Linux.
set -euo pipefail
home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
. "$home/bin/find-java.sh"

warm_up=10
rounds=13
cases=()

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

while [ $# -gt 0 ]; do
  case $1 in
    --warm-up) warm_up=${2:?}; shift ;;
    --rounds) rounds=${2:?}; shift ;;
    -h | --help) usage; exit 0 ;;
    port | client-port) cases+=("$1") ;;
    *) [ -r "$1/kv-server/target/kv-server.jar" ] || die "'$1' is not a built source tree; see --help"; cases+=("$1") ;;
  esac
  shift
done
[[ $warm_up,$rounds =~ ^[1-9][0-9]*,[1-9][0-9]*$ ]] || die "--warm-up and --rounds need positive whole numbers"
[ ${#cases[@]} -gt 0 ] || die "name at least one target; see --help"

. "$home/e2e/lib/cluster.sh"
keep=no
# Beside the sources, because TMPDIR may be in memory.
mkdir -p "$home/bench/target"
work=$(mktemp -d "$home/bench/target/loop-cpu.XXXXXX")
trap finish EXIT
trap 'exit 130' INT TERM
build_if_missing
say "machine: $(sed -n 's/^model name.*: //p' /proc/cpuinfo | sed -n 1p), $(nproc) cores, $(uname -sr)"
find_java
find_jar bench
certs=$work/certs
"$home/bin/kv-server" cert init --nodes 1=localhost,2=localhost,3=localhost --dir "$certs" >/dev/null
"$home/bin/kv-server" cert operator bench --dir "$certs" >/dev/null
own=$certs/operator-bench

# start_case CASE FIRST: starts the nodes from number FIRST on. That one leads, whatever else the machine does. The
# followers spare it their optimizing compilers.
start_case() {
  local id tree=$home options=${KV_JAVA_OPTS:-}
  if [ "$1" != port ] && [ "$1" != client-port ]; then tree=$1; fi
  if [ "$1" = client-port ]; then second_ports[$2]=${ports[nodes + 1 + $2 / 3]}; fi
  for id in 1 2 3; do
    node_options=(--tls-cert "$certs/node$id/tls.crt" --tls-key "$certs/node$id/tls.key" --tls-ca "$own/ca.crt")
    node_options+=(--election-timeout-min-ms 3000 --election-timeout-max-ms 4000 --slow-request-ms 0)
    home=$tree KV_JAVA_OPTS=$options node_start $(($2 + id - 1))
    options="${KV_JAVA_OPTS:-} -XX:TieredStopAtLevel=1"
  done
  local -x KV_ENDPOINTS=localhost:${ports[$2]},localhost:${ports[$2 + 1]},localhost:${ports[$2 + 2]}
  local -x KV_TLS_CA=$own/ca.crt KV_TLS_CERT=$own/tls.crt KV_TLS_KEY=$own/tls.key
  await_healthy
  wait_until 60 "node 1 to lead" cli transfer 1 >/dev/null
  leaders+=("$1" "localhost:${second_ports[$2]:-${ports[$2]}}" "${pids[$2]}")
}

# shellcheck disable=SC2034 # for launch.sh
cluster_size=3
nodes=$((3 * ${#cases[@]}))
nodes=$((4 * ${#cases[@]})) choose_ports
leaders=()
for number in "${!cases[@]}"; do start_case "${cases[number]}" $((3 * number + 1)); done
# shellcheck disable=SC2086 # several options in one variable
"$java" -Xmx1g -XX:+UseSerialGC ${BENCH_JAVA_OPTS:-} -cp "$jar" raftkv.bench.loop.LoopCpuMain \
  "$own" "$warm_up" "$rounds" "${leaders[@]}" | quote || fail "the load failed with exit code $?"
