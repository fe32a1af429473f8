# Sourced by the CI scripts, not run.
# shellcheck shell=sh

ci_started=$(date +%s)
step_name=

# Changes are those since CI_BASE. That defaults to the upstream branch, or to the previous commit if there is no
# upstream or this commit is already in it.
base=${CI_BASE:-$(git merge-base HEAD '@{upstream}' 2>/dev/null || true)}
if [ -z "$base" ] || [ "$base" = "$(git rev-parse HEAD)" ]; then base=HEAD~1; fi

# has_changed PATH...
has_changed() { ! git diff --quiet "$base" -- "$@" 2>/dev/null; }

# Prints the time since the given second as M:SS.
time_since() {
  set -- $(($(date +%s) - $1))
  printf '%d:%02d' $(($1 / 60)) $(($1 % 60))
}

# Prints how long the current step took, if there is one. `grep '^-- '` on a log lists all times.
end_step() {
  [ -z "$step_name" ] || printf -- '-- %s %s\n' "$(time_since "$step_started")" "$step_name"
  step_name=
}

step() {
  end_step
  step_name=$*
  step_started=$(date +%s)
  printf '\n== %s\n' "$step_name"
}

# For the exit trap, so that a failed step has its time too.
end_steps() {
  end_step
  printf -- '-- %s all of %s\n' "$(time_since "$ci_started")" "$0"
}

# Runs a check that exits with code 3 if the programs that it needs are not available.
if_available() {
  status=0
  "$@" || status=$?
  case $status in
    0) ;;
    3) echo "$1: skipped, its programs are not available" ;;
    *) exit "$status" ;;
  esac
}
