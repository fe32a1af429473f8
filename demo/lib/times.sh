# Sourced by demonstrations after e2e/lib/cluster.sh, not run. A busy machine can miss a time limit although nothing is
# wrong with the cluster, so a demonstration runs all its steps before it fails for that.
# shellcheck shell=bash

missed_times=

# check_time WHAT MILLISECONDS LIMIT
check_time() {
  if [ "$2" -le "$3" ]; then
    say "  ok: $1: $2 ms (limit $3 ms)"
  else
    say "  TOO SLOW: $1: $2 ms (limit $3 ms); continuing"
    missed_times="$missed_times"$'\n'"  $1: $2 ms (limit $3 ms)"
  fi
}

# Called after the last step.
fail_if_too_slow() {
  [ -z "$missed_times" ] || fail "all steps ran, but these took too long; is the machine busy?$missed_times"
}
