#!/usr/bin/env bash
# Grows the cluster of docker-compose.yml from three nodes to five, kills the leader, and shrinks it to three.
#
#   demo/compose.sh [--tls] [--keep]
#
#   --tls     use docker-compose.tls.yml
#   --keep    keep the directory with the output of docker
#
# Needs only Docker, and the ports 9001 to 9005: kv-cli runs in the containers. Exits with code 1 at the first
# check that fails. The output is also written to demo_step1.log to demo_step4.log in the current directory.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
tls=no
keep=no

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

for option; do
  case $option in
    --tls) tls=yes ;;
    --keep) keep=yes ;;
    -h | --help) usage; exit 0 ;;
    *) echo "compose.sh: unknown option '$option'; see --help" >&2; exit 2 ;;
  esac
done

work=$(mktemp -d "${TMPDIR:-/tmp}/kv-compose.XXXXXX")
. "$home/demo/lib.sh"
. "$home/demo/docker.sh"
nodes=5
operator=()
if [ $tls = yes ]; then compose_file=docker-compose.tls.yml; fi

trap finish EXIT
trap 'exit 130' INT TERM

# run ARGUMENT...: runs docker compose, and prints its output only if it fails.
run() { compose "$@" >>"$work/docker.out" 2>&1 || fail "docker compose $*: $(tail -n 2 "$work/docker.out")"; }

cli() { compose exec -T "${operator[@]}" node1 kv-cli --timeout 30s "$@"; }

create_operator() {
  run exec -T node1 kv-server cert operator demo --dir /certs
  operator=(-e KV_TLS_CERT=/certs/operator-demo/tls.crt -e KV_TLS_KEY=/certs/operator-demo/tls.key)
}

await_voters() {
  wait_until 60 "the voters $*" has_voters "$@"
  say "  ok: the voters are $*"
  cli member list | quote
}

# write_and_read N: stores keyN, and checks it and all earlier keys.
write_and_read() {
  cli put "key$1" "value$1" | quote
  # shellcheck disable=SC2046 # a list of words
  check "key1 to key$1" "$(cli get $(keys 1 "$1") | xargs)" "$(values 1 "$1" | xargs)"
}

running() { compose --profile five ps --services | sort | xargs; }

title 1 "docker compose up"
choose_ports
build_image
run up -d --no-build --wait
check "containers" "$(running)" "node1 node2 node3"
if [ $tls = yes ]; then create_operator; fi
await_voters 1 2 3
write_and_read 1

title 2 "docker compose --profile five up"
founders=$(compose ps -q node1 node2 node3 | cut -c 1-12 | sort | xargs)
run --profile five up -d --no-build --wait
await_voters 1 2 3 4 5
check "the founders' containers" "$(compose ps -q node1 node2 node3 | cut -c 1-12 | sort | xargs)" "$founders"
check "node 5's own copy of key1" "$(cli --endpoints node5:9005 get key1 --consistency stale)" value1
write_and_read 2

title 3 "docker kill a follower and the leader, which three nodes would not survive"
cli transfer 2 | quote
node_signal 3 KILL
node_signal 2 KILL
write_and_read 3
run start node2 node3
cli status --wait cluster 2>&1 | quote

title 4 "remove nodes 5 and 4"
for id in 5 4; do cli member remove $id 2>&1 | quote; done
run down --volumes node4 node5
check "containers" "$(running)" "node1 node2 node3"
await_voters 1 2 3
write_and_read 4
cli hash | quote
say "passed in $SECONDS s"
