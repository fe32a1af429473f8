#!/usr/bin/env bash
# Measures what authentication costs, and JSON against etcd's gateway, in interleaved pairs.
#
#   bench/access.sh [--only auth|json] [--pairs N] [--seconds N] [--warm-up N]
#
#   --only     auth: kv-client's puts as a user with one role, against the same with authentication off
#              json: puts and gets on /v3/kv, against three etcd nodes with the same client
#   --pairs    pairs per comparison (default 4; the whole run then takes about three and a half minutes)
#   --seconds  length of each measurement (default 3)
#   --warm-up  seconds of each kind of load on our cluster before its first pair (default 10)
#
# 64 operations with 256-byte values are in flight. Prints the ratio for each pair, and the medians. The output
# is also in bench_access.log. Needs an etcd for json: bench/peers.sh etcd, or ETCD_BIN.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
. "$home/bin/find-java.sh"
. "$home/bench/systems.sh"
pairs=4
seconds=3
warm_up=10
only=
keys=10000
value_bytes=256

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

while [ $# -gt 0 ]; do
  case $1 in
    --only) only=${2:?}; shift ;;
    --pairs) pairs=${2:?}; shift ;;
    --seconds) seconds=${2:?}; shift ;;
    --warm-up) warm_up=${2:?}; shift ;;
    -h | --help) usage; exit 0 ;;
    *) die "unknown option '$1'; see --help" ;;
  esac
  shift
done
[[ $only =~ ^(auth|json|)$ ]] || die "--only needs auth or json, not '$only'"
for number in "$pairs" "$seconds" "$warm_up"; do
  [[ $number =~ ^[1-9][0-9]*$ ]] || die "--pairs, --seconds and --warm-up need a positive whole number, not '$number'"
done
[ "$only" = auth ] || system_is_there etcd || die "no etcd: run bench/peers.sh etcd, or set ETCD_BIN"
. "$home/bench/lib.sh"
begin access
password=$(head -c 12 /dev/urandom | base64)

# load NAME OPTION...: each load is a new JVM, which warms up for half the length of a measurement.
load() {
  put_load "$@" --in-flight 64 --warm-up-seconds "$(awk -v s="$seconds" 'BEGIN {print s / 2}')"
}

as_root() { KV_USER=root KV_PASSWORD=$password cli "$@" >/dev/null; }

# The two sides of each comparison take the options of a load.
authenticated() {
  as_root auth enable
  KV_USER=bench KV_PASSWORD=$password load authenticated "$@"
  as_root auth disable
}
anonymous() { load anonymous "$@"; }
raftkv() { load raftkv --target etcd-json "$@"; }
etcd() { KV_ENDPOINTS=$endpoints load etcd --target etcd-json "$@"; }

compare_authentication() {
  local name
  for name in root bench; do KV_NEW_PASSWORD=$password as_root user add $name; done
  as_root user grant-role root root
  as_root role add writer
  for name in k bench-probe; do as_root role grant writer readwrite $name --prefix; done
  as_root user grant-role bench writer
  anonymous --seconds "$warm_up"
  authenticated --seconds "$warm_up"
  compare_in_pairs "puts with authentication" authenticated anonymous
}

compare_json() {
  local operation
  etcd_up_beside
  etcd --ops $keys
  raftkv --ops $keys
  for operation in put get; do
    raftkv --operation $operation --seconds "$warm_up"
    compare_in_pairs "JSON ${operation}s" raftkv etcd --operation $operation
  done
}

etcd_up_beside() {
  local work=$work/etcd
  mkdir "$work"
  system_up etcd
  # So that they are stopped with our nodes.
  pids+=("${system_pids[@]}")
  nodes=6
}

head -c 32 /dev/urandom | base64 >"$work/cluster.secret"
KV_CLUSTER_SECRET_FILE=$work/cluster.secret start_cluster
[ "$only" = json ] || compare_authentication
[ "$only" = auth ] || compare_json
say "took $((SECONDS - begun)) s"
