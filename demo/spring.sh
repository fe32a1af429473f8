#!/usr/bin/env bash
# Runs two instances of the Spring Boot application in examples/ on three nodes. A value that etcdctl changes must
# reach both, also after the nodes' leader is killed. Then the instance that holds the job's lock is paused: the
# other must take over with a higher token, and the first must learn of its loss when it continues. Finally,
# leaders get SIGTERM in the middle of a job, which must never overlap with the next, and one gets SIGKILL.
#
#   demo/spring.sh [--full] [--timed] [--keep]
#
#   --full   20 handovers by SIGTERM with a job of 15 s, instead of 2 with a job of 3 s
#   --timed  fail at the end if a value took over a second from the start of etcdctl; needs a quiet machine
#   --keep   keep the directory with logs and data
#
# Finds etcdctl on the PATH or where `bench/peers.sh etcd etcdctl` puts it.
#
# Exits with code 1 at the first check that fails, and with code 2 if a program is not available. The output
# is also written to demo_step1.log to demo_step7.log in the current directory.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
jar=$home/examples/target/example-app.jar
timed=no
keep=no
handovers=2
job_seconds=3
timeout_seconds=120

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

. "$home/e2e/lib/cluster.sh"
. "$home/e2e/lib/programs.sh"
. "$home/e2e/lib/etcd.sh"
. "$home/demo/lib/times.sh"

for argument; do
  case $argument in
    --full) handovers=20 job_seconds=15 ;;
    --timed) timed=yes ;;
    --keep) keep=yes ;;
    -h | --help) usage; exit 0 ;;
    *) die 2 "unknown option '$argument'; see --help" ;;
  esac
done

find_etcd
create_work_directory
# These processes end before the optimizing compiler pays off.
export KV_JAVA_OPTS=-XX:TieredStopAtLevel=1
# On a busy machine, a cold kv-cli needs seconds.
export KV_TIMEOUT=30s

start_instance() {
  component_start_as "$1" "${JAVA_HOME:+$JAVA_HOME/bin/}java" $KV_JAVA_OPTS -XX:+UseSerialGC -Xmx128m -jar "$jar" \
    --raftkv.endpoints="$KV_ENDPOINTS" --raftkv.timeout=30s \
    --logging.pattern.console="%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %m%n"
}

# logged INSTANCE MESSAGE: whether the instance has logged this message, a regular expression.
logged() { grep -q "^[^ ]* $2\$" "$work/$1.out"; }

ms_of_stamp() { date -u -d "$1" +%s%3N; }

# time_of INSTANCE MESSAGE: prints when the instance last logged the message, in milliseconds.
time_of() { ms_of_stamp "$(sed -n "s/^\([^ ]*\) $2\$/\1/p" "$work/$1.out" | tail -n 1)"; }

# token_of INSTANCE: prints the token with which the instance last became the leader, or 0.
token_of() { awk '/^[^ ]+ Leading with token / {token = $NF} END {print token + 0}' "$work/$1.out"; }

# find_holder GREETING: sets holder, token and other. Succeeds if the holder still leads, and has run the job.
find_holder() {
  holder=first other=second
  if [ "$(token_of second)" -gt "$(token_of first)" ]; then holder=second other=first; fi
  token=$(token_of $holder)
  has_output "$1 from token $token" && ! logged $holder "No longer leading with token $token"
}

# leads_after INSTANCE TOKEN
leads_after() { [ "$(token_of "$1")" -gt "$2" ]; }

# has_output TEXT
has_output() { [ "$(etcdctl get example/last-greeting --print-value-only)" = "$1" ]; }

# Sets put_at to the start of the attempt that succeeded. During an election, etcdctl can fail.
put_greeting() {
  put_at=$(now_ms)
  etcdctl put config/example/greeting.text "$1" >"$work/etcdctl.out" 2>&1
}

# change_greeting TEXT
change_greeting() {
  local instance delay
  wait_until $timeout_seconds "etcdctl to put '$1'" put_greeting "$1"
  for instance in first second; do
    wait_until $timeout_seconds "the $instance instance to see '$1'" logged $instance "The greeting is now: $1"
    delay=$(($(time_of $instance "The greeting is now: $1") - put_at))
    if [ $timed = yes ]; then
      check_time "'$1' reached the $instance instance" $delay 1000
    else
      say "  ok: '$1' reached the $instance instance: $delay ms"
    fi
  done
}

# Prints the keys of the leader and its followers.
candidates() { etcdctl get --prefix locks/greeter/ --keys-only | xargs; }

has_candidates() { [ "$(candidates | wc -w)" = "$1" ]; }

# jobs_begun INSTANCE
jobs_begun() { grep -c '^[^ ]* Working with token ' "$work/$1.out" || true; }

# has_begun_more INSTANCE COUNT
has_begun_more() { [ "$(jobs_begun "$1")" -gt "$2" ]; }

# replace_holder SIGNAL NAME: signals the holder just after it has begun a job, and starts the instance NAME, as a
# rolling deployment does. Fails unless the other instance begins its first job after the signal, with a higher token.
replace_holder() {
  wait_until $timeout_seconds "a follower" has_candidates 2
  wait_until $timeout_seconds "a job to begin" has_begun_more "$holder" "$(jobs_begun "$holder")"
  token=$(token_of "$holder")
  signaled_at=$(now_ms)
  kill -s "$1" "${components[$holder]}"
  start_instance "$2"
  wait "${components[$holder]}" 2>/dev/null || true
  unset "components[$holder]"
  wait_until $timeout_seconds "the $other instance to take over" leads_after "$other" "$token"
  new_token=$(token_of "$other")
  wait_until $timeout_seconds "its first job" logged "$other" "Working with token $new_token"
  began_at=$(ms_of_stamp "$(awk -v t="$new_token" '/ Working with token / && $NF == t {print $1; exit}' "$work/$other.out")")
  [ "$began_at" -gt "$signaled_at" ] || fail "the $other instance worked before the signal"
  former=$holder holder=$other other=$2
}

# hand_over NUMBER
hand_over() {
  local last ended_at
  replace_holder TERM "next$1"
  last=$(grep -E '^[^ ]+ (Working with token|Wrote:|Too late to write:) ' "$work/$former.out" | tail -n 1)
  [[ $last == *" Wrote: "* ]] || fail "the $former instance did not finish its job: $last"
  ended_at=$(ms_of_stamp "${last%% *}")
  [ "$ended_at" -le "$began_at" ] || fail "two jobs overlapped for $((ended_at - began_at)) ms"
  logged "$former" "No longer leading with token $token" || fail "the $former instance was not told"
  say "  ok: handover $1: the job ended $((ended_at - signaled_at)) ms after SIGTERM," \
    "and the next began $((began_at - ended_at)) ms later, with token $new_token"
}

build_if_missing
if [ ! -r "$jar" ]; then
  echo "building the example (once)"
  (cd "$home" && mvn -B -q -DskipTests -pl examples -am package)
fi
started=$SECONDS
choose_endpoints

title 1 "start three nodes and two instances"
start_nodes
start_instance first
start_instance second
for instance in first second; do eventually "the $instance instance has started" logged $instance 'Started .*'; done
ETCDCTL_ENDPOINTS=$(endpoint_urls http)
export ETCDCTL_ENDPOINTS

title 2 "change the greeting with etcdctl"
eventually "both instances are candidates" has_candidates 2
queue=$(candidates)
change_greeting Hi
change_greeting Howdy
eventually "the leader runs the job" find_holder Howdy
check "the candidates' keys, which an idle follower does not write again" "$(candidates)" "$queue"

title 3 "kill the nodes' leader, and change it again at once"
end_leader KILL
node_wait "$ended" || true
unset "pids[ended]"
change_greeting Ahoy
say "  node $ended was killed $((put_at - killed_at)) ms before that etcdctl started"

title 4 "pause the lock's holder"
eventually "one instance runs the job" find_holder Ahoy
say "  it is the $holder, with token $token"
paused_at=$(now_ms)
kill -s STOP "${components[$holder]}"
eventually "the $other instance takes over" leads_after "$other" "$token"
new_token=$(token_of "$other")
took=$(($(time_of "$other" "Leading with token $new_token") - paused_at))
say "  its token is $new_token, $took ms after the pause; the TTL is 10 s"
eventually "it runs the job" has_output "Ahoy from token $new_token"

title 5 "let the first holder continue"
continued_at=$(now_ms)
kill -s CONT "${components[$holder]}"
eventually "the $holder instance learns that it lost the lock" logged "$holder" "No longer leading with token $token"
say "  that took $(($(time_of "$holder" "No longer leading with token $token") - continued_at)) ms"
change_greeting Goodbye
eventually "the $other instance still runs the job" has_output "Goodbye from token $new_token"
tokens=$(cli history example/last-greeting --diff | sed -n 's/^  +.* from token //p' | uniq)
check "the last two tokens that the job wrote with" "$(tail -n 2 <<<"$tokens" | xargs)" "$token $new_token"
sort -n -c <<<"$tokens" || fail "a lower token wrote after a higher one: $(xargs <<<"$tokens")"

title 6 "stop the leader with SIGTERM during a job of $job_seconds s, $handovers times"
find_holder Goodbye
wait_until $timeout_seconds "etcdctl to put the duration" \
  etcdctl put config/example/greeting.duration ${job_seconds}s >/dev/null
wait_until $timeout_seconds "the leader to see it" logged "$holder" '.*\[greeting.duration\]'
for ((i = 1; i <= handovers; i++)); do hand_over $i; done

title 7 "kill the leader"
replace_holder KILL last
say "  ok: the token rose from $token to $new_token, and the next job began $((began_at - signaled_at)) ms later"
fail_if_too_slow
say "passed in $((SECONDS - started)) s"
