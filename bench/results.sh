# Sourced, not run, by measurements that write lines of JSON. Expects home and run.
# shellcheck shell=bash disable=SC2154 # shares variables with its callers

# open_results FILE: results is the directory of this run, out the file in it.
open_results() {
  results=$home/bench/results/$run
  out=$results/$1
  mkdir -p "$results"
  # An interrupted run may have left half a line. Appending to that line would damage both results.
  if [ -n "$(tail -c 1 "$out" 2>/dev/null)" ]; then echo >>"$out"; fi
}
