# Sourced, not run, by measurements of this system alone: a cluster that stays up while several loads run on it,
# one after the other. Expects: home, keys and value_bytes.
# shellcheck shell=bash disable=SC2034,SC2154 # shares variables with its callers

. "$home/e2e/lib/cluster.sh"
keep=no

# begin NAME: a fresh directory beside the sources, on a real disk, and a log of what is measured there.
begin() {
  mkdir -p "$home/bench/target"
  work=$(mktemp -d "$home/bench/target/$1.XXXXXX")
  trap finish EXIT
  trap 'exit 130' INT TERM
  step_log=$PWD/bench_$1.log
  : >"$step_log"
  begun=$SECONDS
  build_if_missing
  say "machine: $(sed -n 's/^model name.*: //p' /proc/cpuinfo | sed -n 1p), $(nproc) cores, $(uname -sr)"
}

ratio_of() { awk -v a="$1" -v b="$2" 'BEGIN {printf "%.3f", a / b}'; }
