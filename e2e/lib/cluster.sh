# Sourced by demonstrations and checks, not run. Functions that start nodes, read their logs and status, and check
# claims. Expects the variables home (the source tree), work (an empty directory) and keep (yes or no). Nodes
# are numbered from 1.
#
# demo/failover.sh runs on macOS, so this file and launch.sh use only bash 3.2 and what BSD's tools have too.
# shellcheck shell=bash disable=SC2154 # shares variables with its callers

. "${BASH_SOURCE[0]%/*}/launch.sh"
nodes=3
declare -a pids=() ports=() node_options=()
step_log=/dev/null

# --- output and checks

say() { printf '%s\n' "$*" | tee -a "$step_log"; }

# Prints the output of a program with an indentation.
quote() { sed 's/^/    /' | tee -a "$step_log"; }

title() {
  step_log=$PWD/demo_step$1.log
  : >"$step_log"
  printf '\n'
  say "== step $1: $2"
}

# Writes to stderr and marks the failure by a file, so that it also works inside a command substitution.
fail() {
  {
    say "FAILED: $*"
    tell_dead
    if [ -d "$work" ]; then
      say "logs and data are kept in $work"
      touch "$work/failed"
    fi
  } >&2
  exit 1
}

# Removes the work directory, unless --keep was given or a check failed.
clear_work() { if [ "$keep" = no ] && [ ! -e "$work/failed" ]; then rm -rf "$work"; else echo "kept: $work"; fi; }

# A trap for EXIT.
finish() {
  local code=$?
  trap '' INT TERM
  cluster_stop
  clear_work
  exit $code
}

# Prints the last output line of each node that has ended, which names the reason, such as a port in use.
tell_dead() {
  local id
  for id in "${!pids[@]}"; do
    if [ -n "${pids[$id]}" ] && ! kill -0 "${pids[$id]}" 2>/dev/null; then
      say "node $id has ended: $(tail -n 1 "$work/node$id.out" 2>/dev/null)"
    fi
  done
}

# check WHAT FOUND EXPECTED
check() {
  if [ "$2" != "$3" ]; then fail "$1: found '$2', expected '$3'"; fi
  say "  ok: $1: $2"
}

# check_at_most WHAT NUMBER LIMIT
check_at_most() {
  if [ "$2" -gt "$3" ]; then fail "$1: $2 ms, more than $3 ms"; fi
  say "  ok: $1: $2 ms (limit $3 ms)"
}

# wait_until SECONDS WHAT COMMAND...: repeats a command until it succeeds. Fails after the given time.
wait_until() {
  local end=$((SECONDS + $1)) what=$2
  shift 2
  until "$@"; do
    if [ $SECONDS -ge $end ]; then fail "timed out waiting for $what"; fi
    sleep 0.02
  done
}

# --- building

build_if_missing() {
  local module
  for module in kv-server kv-cli; do
    if [ ! -r "$home/$module/target/$module.jar" ]; then
      command -v mvn >/dev/null || fail "not built yet, and no mvn found to build it"
      echo "building (once, about a minute)"
      (cd "$home" && mvn -B -q -Dmaven.test.skip -pl kv-server,kv-cli -am package)
      break
    fi
  done
  "$home/bin/make-archives" --if-missing
}

# --- the cluster. docker.sh and partition.sh replace some of these functions.

# Chooses consecutive free ports, starting at 9001.
choose_ports() {
  local base id taken
  for base in 9001 9011 9021 9031 9041 9051; do
    taken=no
    for ((id = 1; id <= nodes; id++)); do
      is_port_free $((base + id - 1)) || taken=yes
    done
    if [ $taken = no ]; then
      for ((id = 1; id <= nodes; id++)); do ports[id]=$((base + id - 1)); done
      return
    fi
  done
  fail "no free ports from 9001 on"
}

node_start() {
  # Before bash 4.4, an empty array counts as unset.
  founder_command "$1" ${node_options[@]+"${node_options[@]}"}
  launch "node$1" "${command_line[@]}"
  pids[$1]=$!
}

# node_signal ID SIGNAL. After STOP, waits until all threads of the node are stopped, because on a busy
# machine some threads may still answer a request after the signal was sent.
node_signal() {
  kill -s "$2" "${pids[$1]}"
  if [ "$2" = STOP ]; then wait_until 30 "node $1 to stop" is_stopped "${pids[$1]}"; fi
}

is_stopped() {
  local states
  if [ -d "/proc/$1/task" ]; then
    states=$(sed 's/.*) //' "/proc/$1/task/"*/stat)
  else
    states=$(ps -o stat= -p "$1")
  fi
  ! grep -qv '^ *T' <<<"$states"
}

node_wait() { wait "${pids[$1]}" 2>/dev/null; }

node_log() { cat "$work/node$1/node.log"; }

cluster_stop() {
  local id
  for ((id = 1; id <= nodes; id++)); do
    if [ -n "${pids[id]:-}" ] && kill -0 "${pids[id]}" 2>/dev/null; then
      kill -s KILL "${pids[id]}" 2>/dev/null || true
      wait "${pids[id]}" 2>/dev/null || true
    fi
  done
}

# Checks that every node reports in its health file that it serves.
check_installation() {
  local id
  for ((id = 1; id <= nodes; id++)); do
    wait_until 60 "node $id to write that it serves" "$home/bin/kv-server" health --data-dir "$work/node$id" >/dev/null 2>&1
  done
  say "  ok: kv-server health of all nodes: serving"
}

# Runs kv-cli with all endpoints.
cli() { "$home/bin/kv-cli" "$@"; }

# fill_keys COUNT BYTES: writes the same keys each time, with random bytes, to the single node of KV_ENDPOINTS.
fill_keys() {
  [ -r "$home/bench/target/bench.jar" ] || (cd "$home" && mvn -B -q -Dmaven.test.skip -pl bench -am package)
  "${JAVA_HOME:+$JAVA_HOME/bin/}java" -cp "$home/bench/target/bench.jar" raftkv.bench.pressure.Fill "$KV_ENDPOINTS" "$@"
}

# at ID COMMAND...: runs kv-cli with the endpoint of one node.
at() {
  local id=$1
  shift
  "$home/bin/kv-cli" --port "${ports[$id]}" "$@"
}

# --- status and logs

now_ms() {
  local seconds=${EPOCHREALTIME:-$(perl -MTime::HiRes=time -e 'printf "%.6f", time')}
  seconds=${seconds/[.,]/}
  printf '%s' "${seconds%???}"
}

# stamp_of_ms MILLIS: prints the time as the nodes log it. GNU date and BSD date name the option differently.
stamp_of_ms() {
  local format=+%Y-%m-%dT%H:%M:%S seconds=$(($1 / 1000))
  printf '%s.%03dZ' "$(date -u -r $seconds $format 2>/dev/null || date -u -d @$seconds $format)" $(($1 % 1000))
}

# Prints the leader according to the status of the nodes. If two nodes report that they lead, the higher term
# counts.
leader() { cli status 2>/dev/null | awk '$3 == "leader" && $1 ~ /^[0-9]+$/ && $4 > term {term = $4; id = $1} END {if (id) print id}'; }

# agree ID...: asks all nodes for their status at once. Succeeds if the given nodes answer, and all answers
# name the same leader and term. Sets now_leads (the leader) and view (the answers). Later steps use view,
# because on a busy machine the leader may have changed by the next question.
agree() {
  local id
  view=$(cli status 2>/dev/null) || true
  now_leads=$(awk '$1 ~ /^[0-9]+$/ {views[$4 " " $5] = 1; role[$1] = $3; named = $5}
    END {for (view in views) different++
      if (different == 1 && role[named] == "leader") print named}' <<<"$view")
  [ -n "$now_leads" ] || return 1
  for id; do [ -n "$(seen "$id" role)" ] || return 1; done
}

# seen ID COLUMN: prints a column of the node's status from the last call of agree.
seen() { column_of "$1" "$2" <<<"$view"; }

# led_at ID MILLIS: whether the node was leader at that time, according to its log.
led_at() {
  node_log "$1" | awk -v at="$(stamp_of_ms "$2")" '
    $1 <= at && /elected leader for term|stepping down|following leader|starting pre-vote|became candidate/ {last = $0}
    END {exit last !~ /elected leader for term/}'
}

# term_led_by ID: prints the last term in which the node was elected, according to its log.
term_led_by() { node_log "$1" | sed -n 's/.*elected leader for term \([0-9]*\).*/\1/p' | tail -n 1; }

# end_leader SIGNAL: kills or stops the leader. Sets ended (the id of the node) and killed_at (the time in
# milliseconds). On a busy machine, the leader may change before the signal arrives. Then the node is started
# again, and the function tries the next leader.
end_leader() {
  local attempt
  for attempt in 1 2 3 4 5 6 7 8 9 10; do
    ended=$(await_leader)
    killed_at=$(now_ms)
    node_signal "$ended" "$1"
    killed_at=$(signal_time "$ended" "$killed_at" "$1")
    if led_at "$ended" "$killed_at"; then return; fi
    say "  node $ended had just lost the lead when the signal came: once more"
    if [ "$1" = STOP ]; then
      node_signal "$ended" CONT
    else
      node_wait "$ended" || true
      node_start "$ended"
    fi
    await_healthy
  done
  fail "the lead changed $attempt times between a question and a signal: this machine is too busy"
}

# signal_time ID MILLIS SIGNAL: prints when a signal was sent that was requested at the given time.
signal_time() { printf '%s' "$2"; }

# column_of ID COLUMN: prints the role, term, leader or applied index of a node from the table of kv-cli
# status on stdin.
column_of() {
  awk -v id="$1" -v column="$2" '$1 == id {
    n = column == "role" ? 3 : column == "term" ? 4 : column == "leader" ? 5 : 7; print $n}'
}

# status_of ID COLUMN: asks the node for its status and prints a column of it.
status_of() { at "$1" status 2>/dev/null | column_of "$1" "$2"; }

# Prints the leader. Repeats the question if the leader changed, or if not all nodes know it yet.
await_leader() {
  for _ in {1..20}; do
    cli status --wait leader --timeout "${1:-60s}" >/dev/null 2>&1 || fail "no leader within ${1:-60s}"
    if agree; then
      echo "$now_leads"
      return
    fi
  done
  fail "the nodes do not agree on a leader"
}

await_healthy() {
  cli status --wait cluster --timeout "${1:-60s}" >/dev/null 2>&1 || fail "not healthy within ${1:-60s}"
}

# has_voters ID...: whether these are the only members, and all of them vote.
has_voters() {
  [ "$(cli member list | awk '$1 ~ /^[0-9]+$/ {printf "%s%s ", $1, $3 ~ /^(leader|voter)$/ ? "" : "?"}')" = "$* " ]
}

others_of() {
  local id
  for ((id = 1; id <= nodes; id++)); do
    if [ "$id" != "$1" ]; then echo "$id"; fi
  done
}

# log_since ID MILLIS: prints the log lines of a node since a time.
log_since() {
  node_log "$1" | awk -v since="$(stamp_of_ms "$2")" '$1 >= since && $1 ~ /^[0-9]+-[0-9]+-[0-9]+T/'
}

# first_line MILLIS PATTERN ID...: prints the earliest matching log line of the nodes since a time, with its
# node.
first_line() {
  local since=$1 pattern=$2 id
  shift 2
  for id; do
    log_since "$id" "$since" | grep -E -m 1 -e "$pattern" | sed "s/^/node $id: /" || true
  done | sort -k 3,3 | sed -n 1p
}

has_line() { [ -n "$(first_line "$@")" ]; }

# millis_until MILLIS LINE: prints the time from the given moment to the time stamp of the line, which is less than a
# day later.
millis_until() {
  local day=86400000 of_day
  of_day=$(awk '{split($3, t, /[T:.Z]/); printf "%d", ((t[2] * 60 + t[3]) * 60 + t[4]) * 1000 + t[5]}' <<<"$2")
  printf '%s' $(((of_day - $1 % day + day) % day))
}

# story_since ID MILLIS [LINES]: prints the log lines of a node about roles and elections since a time.
story_since() {
  log_since "$1" "$2" | grep -E 'leader|elected|vote|candidate|stepping|timeout|lost' | sed -n "1,${3:-8}p" | sed "s/^/node $1: /" || true
}

# --- keys

# pairs FROM TO: prints a line "keyN valueN" for each number.
pairs() { seq "$1" "$2" | sed 's/.*/key& value&/'; }

keys() { seq "$1" "$2" | sed 's/^/key/'; }

values() { seq "$1" "$2" | sed 's/^/value/'; }

# check_keys ID FROM TO: reads the keys from one node and checks their values.
check_keys() {
  local found
  # shellcheck disable=SC2046 # a list of words
  found=$(at "$1" get $(keys "$2" "$3")) || fail "node $1 does not give key$2 to key$3"
  if [ "$found" != "$(values "$2" "$3")" ]; then
    fail "node $1 gives other values: $(diff <(values "$2" "$3") - <<<"$found" | sed -n 1,3p)"
  fi
  say "  ok: key$2..key$3 read from node $1 (port ${ports[$1]}): $(($3 - $2 + 1)) of $(($3 - $2 + 1)) right"
}

check_hashes() {
  local table
  table=$(cli hash) || fail "hashes are not equal: $table"
  quote <<<"$table"
  say "  ok: state hashes equal on all $nodes nodes"
}
