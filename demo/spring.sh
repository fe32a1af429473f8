#!/usr/bin/env bash
# Runs two instances of the Spring Boot application in examples/ on three nodes. A value that etcdctl changes must
# reach both, also after the nodes' leader is killed. Then the instance that holds the job's lock is paused: the
# other must take over with a higher token, and the first must learn of its loss when it continues.
#
#   demo/spring.sh [--timed] [--keep]
#
#   --timed  fail if a value takes more than a second from the start of etcdctl; needs a quiet machine
#   --keep   keep the directory with logs and data
#
# Finds etcdctl on the PATH or where `bench/peers.sh etcd etcdctl` puts it.
#
# Exits with code 1 at the first check that fails, and with code 3 if a program is not available. The output
# is also written to demo_step1.log to demo_step5.log in the current directory.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
jar=$home/examples/target/example-app.jar
timed=no
keep=no
timeout_seconds=120

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

. "$home/demo/lib.sh"
. "$home/demo/programs.sh"
. "$home/demo/etcd.sh"

for argument; do
  case $argument in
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
      check_at_most "'$1' reached the $instance instance" $delay 1000
    else
      say "  ok: '$1' reached the $instance instance: $delay ms"
    fi
  done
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
await_newest_level
start_instance first
start_instance second
for instance in first second; do eventually "the $instance instance has started" logged $instance 'Started .*'; done
ETCDCTL_ENDPOINTS=$(endpoint_urls http)
export ETCDCTL_ENDPOINTS

title 2 "change the greeting with etcdctl"
change_greeting Hi
change_greeting Howdy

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
eventually "the $other instance takes over" leads_after $other "$token"
new_token=$(token_of $other)
took=$(($(time_of $other "Leading with token $new_token") - paused_at))
say "  its token is $new_token, $took ms after the pause; the TTL is 10 s"
eventually "it runs the job" has_output "Ahoy from token $new_token"

title 5 "let the first holder continue"
continued_at=$(now_ms)
kill -s CONT "${components[$holder]}"
eventually "the $holder instance learns that it lost the lock" logged $holder "No longer leading with token $token"
say "  that took $(($(time_of $holder "No longer leading with token $token") - continued_at)) ms"
change_greeting Goodbye
eventually "the $other instance still runs the job" has_output "Goodbye from token $new_token"
tokens=$(cli history example/last-greeting --diff | sed -n 's/^  +.* from token //p' | uniq)
check "the last two tokens that the job wrote with" "$(tail -n 2 <<<"$tokens" | xargs)" "$token $new_token"
sort -n -c <<<"$tokens" || fail "a lower token wrote after a higher one: $(xargs <<<"$tokens")"
say "passed in $((SECONDS - started)) s"
