#!/usr/bin/env bash
# Demonstrates failover: starts three nodes, kills their leader, and checks the data.
#
#   demo/failover.sh [--signal KILL|TERM] [--docker] [--keep]
#
#   --signal  how the leader's process is ended in step 2 (default KILL)
#   --docker  in containers, by docker compose, instead of processes of this machine
#   --keep    keep the directory with logs and data
#
# The election timeouts are fixed at their defaults, 150 to 300 ms. Nodes that have just started or are busy would
# otherwise extend them, and take longer to notice a hung leader.
#
# Each step checks its claims. The script ends with an exit code other than zero at the first claim that does
# not hold, except that a missed time limit fails it only after the last step. The output is also written to
# demo_step1.log to demo_step6.log in the current directory.
set -euo pipefail

home=$(CDPATH='' cd "$(dirname "$0")/.." && pwd)
signal=KILL
docker=no
keep=no

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

while [ $# -gt 0 ]; do
  case $1 in
    --signal) signal=${2:-}; shift $(($# > 1)) ;;
    --signal=*) signal=${1#*=} ;;
    --docker) docker=yes ;;
    --keep) keep=yes ;;
    -h | --help) usage; exit 0 ;;
    *) echo "failover.sh: unknown option '$1'; see --help" >&2; exit 2 ;;
  esac
  shift
done
case $signal in
  KILL | TERM) ;;
  *) echo "failover.sh: --signal is KILL or TERM, not '$signal'" >&2; exit 2 ;;
esac

work=$(mktemp -d "${TMPDIR:-/tmp}/kv-demo.XXXXXX")
. "$home/e2e/lib/cluster.sh"
. "$home/demo/lib/times.sh"
if [ $docker = yes ]; then . "$home/e2e/lib/docker.sh"; fi

trap finish EXIT
trap 'exit 130' INT TERM

detection_limit=300
election_limit=500
# Variables reach both processes and containers.
export KV_ELECTION_TIMEOUT_MIN_MS=150 KV_ELECTION_TIMEOUT_MAX_MS=300
# On a busy machine, a cold kv-cli needs seconds for its first request.
export KV_TIMEOUT=30s

# watch_failover HOW ID: waits until the other nodes have noticed the failure and elected a leader. Sets
# detection and election (the times in milliseconds), and detected and elected (the log lines).
watch_failover() {
  local how=$1 dead=$2 followers pattern
  followers=$(others_of "$dead")
  case $how in
    HANG) pattern="heartbeat timeout: no message from leader $dead" ;;
    KILL) pattern="connection to leader $dead lost|heartbeat timeout: no message from leader $dead" ;;
    TERM) pattern="leader $dead handed over leadership" ;;
  esac
  # shellcheck disable=SC2086 # a list of nodes
  wait_until 60 "a follower's line on its leader" has_line "$killed_at" "$pattern" $followers
  # shellcheck disable=SC2086
  wait_until 60 "a new leader's line" has_line "$killed_at" "elected leader for term" $followers
  # shellcheck disable=SC2086
  detected=$(first_line "$killed_at" "$pattern" $followers)
  # shellcheck disable=SC2086
  elected=$(first_line "$killed_at" "elected leader for term" $followers)
  detection=$(millis_until "$killed_at" "$detected")
  election=$(millis_until "$killed_at" "$elected")
}

tell_followers() {
  local id
  for id in $(others_of "$1"); do
    say "log of follower $id after $(stamp_of_ms "$killed_at"):"
    story_since "$id" "$killed_at" | quote
  done
}

step1() {
  title 1 "three nodes, 50 keys"
  build_if_missing
  if [ $docker = yes ]; then build_image; fi
  choose_ports
  KV_ENDPOINTS=localhost:${ports[1]},localhost:${ports[2]},localhost:${ports[3]}
  export KV_ENDPOINTS
  say "the election timeouts are fixed at $KV_ELECTION_TIMEOUT_MIN_MS to $KV_ELECTION_TIMEOUT_MAX_MS ms;" \
    "by default, a node extends them while it warms up or is busy"
  local id
  for ((id = 1; id <= nodes; id++)); do node_start "$id"; done
  old=$(await_leader)
  await_healthy
  cli status 2>&1 | quote
  check_installation
  say "node $old leads; key1..key50 are written to it (port ${ports[$old]})"
  at "$old" put key1 value1 --client-id demo --seq 1 2>/dev/null | quote
  first_index=$(at "$old" get key1 -o json | json_number mod_index)
  for id in 2 3 4 5; do at "$old" put "key$id" "value$id" | quote; done
  pairs 6 50 | at "$old" put --from - | tail -n 1 | quote
  for ((id = 1; id <= nodes; id++)); do
    check_keys "$id" 1 50
    check "keys on node $id" "$(at "$id" count)" 50
  done
  check_hashes
  say "50 keys are stored on the leader and replicated to both followers"
}

# json_number FIELD: prints a numeric field of the JSON object on stdin.
json_number() { sed -n "s/.*\"$1\": *\"\{0,1\}\([0-9]*\).*/\1/p"; }

step2() {
  title 2 "the leader is killed"
  say "* a leader that hangs: SIGSTOP, then SIGKILL. Its connections stay open, so only the silence"
  say "  tells: the followers' election timeout of 150 to 300 ms."
  local hung
  end_leader STOP
  hung=$ended
  watch_failover HANG "$hung"
  node_signal "$hung" KILL
  node_wait "$hung" || true
  say "leader $hung stopped at $(stamp_of_ms "$killed_at") by SIGSTOP, then killed by SIGKILL"
  tell_followers "$hung"
  say "  $detected"
  check_time "heartbeat timeout detected after SIGSTOP" "$detection" $detection_limit
  say "  new leader after $election ms"
  hang_detection=$detection
  hang_election=$election
  node_start "$hung"
  await_leader >/dev/null
  await_healthy
  check_keys "$hung" 1 50

  say "* a leader whose process ends, by SIG$signal"
  end_leader "$signal"
  old=$ended
  old_term=$(term_led_by "$old")
  watch_failover "$signal" "$old"
  node_wait "$old" && code=0 || code=$?
  if [ "$signal" = TERM ]; then check "exit code of the leader" "$code" 0; fi
  say "leader $old killed at $(stamp_of_ms "$killed_at") by SIG$signal, in term $old_term; its process is gone"
  tell_followers "$old"
  say "  $detected"
  check_time "leader's end detected after SIG$signal" "$detection" $detection_limit
}

step3() {
  title 3 "a new leader"
  say "$elected"
  # Either survivor may have been elected. The other one has to follow it.
  # shellcheck disable=SC2046 # a list of nodes
  wait_until 60 "the survivors to agree on a leader" agree $(others_of "$old")
  new=$now_leads
  follower=$(others_of "$old" | grep -v "$new")
  if [ "$new" = "$old" ]; then fail "node $old is said to lead, but it was killed"; fi
  new_term=$(seen "$new" term)
  story_since "$new" "$killed_at" | quote
  check "role of node $new" "$(seen "$new" role)" leader
  check "leader that node $follower follows" "$(seen "$follower" leader)" "$new"
  if [ "$new_term" -le "$old_term" ]; then fail "term $new_term is not above $old_term"; fi
  say "  ok: term rose from $old_term to $new_term"
  check_time "new leader elected after the kill" "$election" $election_limit
  say "node $new was elected new leader for term $new_term; no process of ours had to help"
}

step4() {
  title 4 "writes go to the new leader"
  local id
  say "key51..key100 are written to node $new, the new leader (port ${ports[$new]})"
  for id in 51 52 53 54 55; do at "$new" put "key$id" "value$id" | quote; done
  pairs 56 100 | at "$new" put --from - | tail -n 1 | quote
  check_keys "$new" 1 100
  check_keys "$follower" 1 100
  check "keys on node $new" "$(at "$new" count)" 100
  check "keys on node $follower" "$(at "$follower" count)" 100
  if [ $docker = yes ]; then
    check "key100 by kv-cli inside of the follower's container" \
      "$(compose exec -T "node$follower" kv-cli --port "${ports[$follower]}" get key100)" value100
  fi
  say "key1..key100 are stored on the new leader and replicated to the surviving follower, node $follower"
}

step5() {
  title 5 "a repeated request takes effect once"
  local answer index
  say "the write of key1 is sent again, with the same client id and sequence number, to node $new:"
  answer=$(at "$new" put key1 value1 --client-id demo --seq 1 -o json 2>/dev/null)
  quote <<<"$answer"
  check "answered from the cache" "$(grep -c '"deduplicated": *true' <<<"$answer")" 1
  check "log index of the first write" "$(json_number mod_index <<<"$answer")" "$first_index"
  index=$(at "$new" get key1 -o json | json_number mod_index)
  check "log index of key1 now" "$index" "$first_index"
  check "key1" "$(at "$new" get key1)" value1

  say "a later write of the same client, then the earlier one once more:"
  at "$new" put slot first --client-id demo --seq 2 2>/dev/null | quote
  at "$new" put slot second --client-id demo --seq 3 2>/dev/null | quote
  at "$new" put slot first --client-id demo --seq 2 2>/dev/null | quote
  check "slot" "$(at "$new" get slot)" second
  at "$new" del slot | quote
}

step6() {
  title 6 "the old leader comes back"
  local back
  back=$(now_ms)
  node_start "$old"
  await_healthy
  wait_until 60 "all to agree on a leader" agree 1 2 3
  new=$now_leads
  new_term=$(seen "$new" term)
  quote <<<"$view"
  story_since "$old" "$back" | quote
  if [ "$new_term" -le "$old_term" ]; then fail "term $new_term is not above $old_term"; fi
  check "leader that node $old follows" "$(seen "$old" leader)" "$new"
  # On a busy machine, the old leader may have been elected again by now.
  if [ "$new" != "$old" ]; then check "role of node $old" "$(seen "$old" role)" follower; fi
  check "term of node $old" "$(seen "$old" term)" "$new_term"
  check_keys "$old" 1 100
  check_hashes
  say "node $old rejoined in term $new_term and caught up"
}

step6b() {
  say ""
  say "* step 6b: a leader is stopped (SIGSTOP) and continued"
  local stopped successor reader answer
  cli put witness before | quote
  end_leader STOP
  stopped=$ended
  stopped_at=$killed_at
  say "node $stopped is stopped; a read is sent to it and waits"
  at "$stopped" --timeout 60s get witness >"$work/stale" 2>&1 &
  reader=$!
  # shellcheck disable=SC2046 # a list of nodes
  wait_until 60 "a new leader's line" has_line "$stopped_at" "elected leader for term" $(others_of "$stopped")
  # shellcheck disable=SC2046
  successor=$(first_line "$stopped_at" "elected leader for term" $(others_of "$stopped") | sed 's/^node \([0-9]*\):.*/\1/')
  at "$successor" put witness after | quote
  node_signal "$stopped" CONT
  wait "$reader" || true
  answer=$(cat "$work/stale")
  say "continued, node $stopped answered the read that had waited: $answer"
  case $answer in
    *before*) fail "node $stopped served a stale read" ;;
    after) say "  ok: no stale read: it answered what the new leader had stored" ;;
    *) say "  ok: no stale read: it gave no value" ;;
  esac
  await_healthy
  story_since "$stopped" "$stopped_at" 4 | quote
  wait_until 60 "node $stopped to say that it steps down" has_line "$stopped_at" "stepping down" "$stopped"
  wait_until 60 "node $stopped to say whom it follows" has_line "$stopped_at" "following leader" "$stopped"
  say "  ok: node $stopped saw the higher term, stepped down and follows"
  wait_until 60 "node $stopped to follow a leader" agree "$stopped"
  check "term of node $stopped" "$(seen "$stopped" term)" "$(seen "$now_leads" term)"
  check "witness read from node $stopped" "$(at "$stopped" get witness)" after
  at "$successor" del witness | quote
  check "keys" "$(at "$successor" count)" 100
  check_hashes
}

step1
step2
step3
step4
step5
step6
step6b
fail_if_too_slow

printf '\nAll steps hold. '
printf 'Hung leader: noticed after %s ms, replaced after %s ms. SIG%s: noticed after %s ms, replaced after %s ms.\n' \
  "$hang_detection" "$hang_election" "$signal" "$detection" "$election"
