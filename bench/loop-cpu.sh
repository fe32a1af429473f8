#!/usr/bin/env bash
# Measures the CPU time per operation of a leader's event loop, and of its whole process, with mutual TLS.
#
#   bench/loop-cpu.sh [--warm-up N] [--seconds N] CASE...
#
#   CASE       "port" or "client-port" for that port of this tree, or a built source tree of another version, such as
#              "$(e2e/build-release 0de3e13f)"
#   --warm-up  seconds of each workload before it is measured (default 20)
#   --seconds  length of each measurement (default 10)
#
# Each case gets a new cluster of three nodes. Prints microseconds per operation, and from the second case on their
# ratio to the first. Needs Linux. The output is also in bench_loop-cpu.log.
set -euo pipefail
home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
. "$home/bin/find-java.sh"

warm_up=20
seconds=10
cases=()

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

while [ $# -gt 0 ]; do
  case $1 in
    --warm-up) warm_up=${2:?}; shift ;;
    --seconds) seconds=${2:?}; shift ;;
    -h | --help) usage; exit 0 ;;
    port | client-port) cases+=("$1") ;;
    *) [ -r "$1/kv-server/target/kv-server.jar" ] || die "'$1' is not a built source tree; see --help"; cases+=("$1") ;;
  esac
  shift
done
[[ $warm_up$seconds =~ ^[0-9]+$ && $seconds -gt 0 ]] || die "--warm-up and --seconds need whole numbers"
[ ${#cases[@]} -gt 0 ] || die "name at least one case; see --help"

. "$home/bench/lib.sh"
begin loop-cpu
find_java
find_jar bench
certs=$work/certs
"$home/bin/kv-server" cert init --nodes 1=localhost,2=localhost,3=localhost --dir "$certs" >/dev/null
"$home/bin/kv-server" cert operator bench --dir "$certs" >/dev/null
own=$certs/operator-bench

# start_case CASE: node 1 leads, whatever else the machine does. The followers spare it their optimizing compilers.
start_case() {
  local id tree=$home options=${KV_JAVA_OPTS:-}
  if [ "$1" != port ] && [ "$1" != client-port ]; then tree=$1; fi
  nodes=4 choose_ports
  port=${ports[1]}
  for id in 1 2 3; do
    node_options=(--tls-cert "$certs/node$id/tls.crt" --tls-key "$certs/node$id/tls.key" --tls-ca "$own/ca.crt")
    node_options+=(--election-timeout-min-ms 3000 --election-timeout-max-ms 4000 --slow-request-ms 0)
    if [ "$1$id" = client-port1 ]; then
      port=${ports[4]}
      node_options+=(--client-port "$port")
    fi
    home=$tree KV_JAVA_OPTS=$options node_start $id
    options="${KV_JAVA_OPTS:-} -XX:TieredStopAtLevel=1"
  done
  local -x KV_ENDPOINTS=localhost:${ports[1]},localhost:${ports[2]},localhost:${ports[3]}
  local -x KV_TLS_CA=$own/ca.crt KV_TLS_CERT=$own/tls.crt KV_TLS_KEY=$own/tls.key
  await_healthy
  wait_until 60 "node 1 to lead" cli transfer 1 >/dev/null
}

for name in "${cases[@]}"; do
  start_case "$name"
  # shellcheck disable=SC2086 # several options in one variable
  "$java" -Xmx1g -XX:+UseSerialGC ${BENCH_JAVA_OPTS:-} -cp "$jar" raftkv.bench.loop.LoopCpuMain "localhost:$port" \
    "${pids[1]}" "$own" "$warm_up" "$seconds" >"$work/figures" || fail "the load failed on $name"
  cluster_stop
  rm -rf "$work"/node[123]
  [ -e "$work/first" ] || cp "$work/figures" "$work/first"
  say "$name"
  paste "$work/figures" "$work/first" |
    awk -F '\t' '{printf "%-24s loop %8.3f us (%.2f)   node %8.3f us (%.2f)\n", $1, $2, $2 / $5, $3, $3 / $6}' | quote
done
