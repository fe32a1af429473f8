#!/usr/bin/env bash
# Archives a large store, copies its base to a real S3 server, and restores it from there, with the default heap of kv-cli
# and KV_HEAP=512m. Prints how long each step takes.
#
#   bench/s3-base.sh [--megabytes N]
#
#   --megabytes  the size of the values (default 2000). Needs six times that in TMPDIR
#
# Needs what e2e/s3 needs. Exits with code 1 if a check fails, and with code 2 if a program is not available.
set -euo pipefail
unset CDPATH

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
keep=no
inside=no
megabytes=2000
timeout_seconds=1800

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

. "$home/e2e/lib/cluster.sh"
. "$home/e2e/lib/network.sh"
. "$home/e2e/lib/programs.sh"
. "$home/e2e/lib/s3.sh"

while [ $# -gt 0 ]; do
  case $1 in
    --megabytes) megabytes=${2:-}; shift $(($# > 1)) ;;
    --inside) inside=yes ;;
    -h | --help) usage; exit 0 ;;
    *) die 2 "unknown option '$1'; see --help" ;;
  esac
  shift
done
require_count --megabytes "$megabytes"

if [ $inside = no ]; then
  has_namespaces || die 2 "needs iproute2 and unshare, and either root or user namespaces"
  find_programs seaweedfs seaweedfs weed
  require_disk $((6 * megabytes))
  exec "${isolated[@]}" "$home/bench/s3-base.sh" --inside --megabytes "$megabytes"
fi

create_work_directory
cd "$work"
ip link set lo up
use_s3 http://127.0.0.1:8333
s3_command "$work/s3" 127.0.0.1
component_start "${command_line[@]}"
nodes=1
choose_ports
export KV_ENDPOINTS=127.0.0.1:${ports[1]}
start_nodes
await_newest_level
quietly "$home/bench/run.sh" --endpoints "$KV_ENDPOINTS" --keys $((4 * megabytes)) --ops $((4 * megabytes)) --warm-up 0 \
  --value-bytes 250000 --in-flight 4
keys=$(cli count '')
eventually "the bucket exists" "${s3_curl[@]}" -X PUT "$AWS_ENDPOINT_URL/backups"

component_start_as archiver "$home/bin/kv-cli" backup --follow archive --copy-to s3://backups/kv
eventually "the base is written" grep -q 'wrote base' archiver.out
say "  $(sed -n 's/.*wrote //p' archiver.out)"
eventually "the base is copied" grep -q 'copied base' archiver.out
component_kill archiver
cluster_stop
rm -r archive node1

start=$SECONDS
KV_HEAP=512m quietly "$home/bin/kv-server" restore s3://backups/kv --id 1 --data-dir restored
check "restored keys" "$(sed -n 's/^restored the state at index [0-9]*: \([0-9,]*\) keys.*/\1/p' command.out | tr -d ,)" "$keys"
say "  ok: restored from the bucket ($((SECONDS - start)) s)"
