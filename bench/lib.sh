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

# start_cluster: starts three nodes and waits until they have a leader.
start_cluster() {
  local id
  choose_ports
  KV_ENDPOINTS=localhost:${ports[1]},localhost:${ports[2]},localhost:${ports[3]}
  export KV_ENDPOINTS
  for ((id = 1; id <= nodes; id++)); do node_start "$id"; done
  await_leader 60s >/dev/null
  await_healthy
}

# put_load NAME OPTION...: puts over the keys, after those that warm the client; what came of them in
# $work/NAME.out.
put_load() {
  local name=$1
  shift
  "$home/bench/run.sh" --endpoints "$KV_ENDPOINTS" --keys "$keys" --value-bytes "$value_bytes" \
    --warm-up $((keys < 20000 ? keys : 20000)) "$@" >"$work/$name.out" 2>&1 || fail "the load '$name' failed: $(cat "$work/$name.out")"
}

# line_of NAME WORD: the line of the load's output that begins with WORD, without WORD.
line_of() { sed -n "s/^$2 *//p" "$work/$1.out"; }

tell() { say "$(printf '%-34s' "$1") $(line_of "$2" result); $(line_of "$2" latency)"; }

# count_since MILLIS TEXT: counts the lines since MILLIS with TEXT in all nodes' logs.
count_since() {
  local id
  for ((id = 1; id <= nodes; id++)); do log_since "$id" "$1"; done | grep -c -e "$2" || true
}

median() { printf '%s\n' "$@" | sort -n | awk '{all[NR] = $1} END {print (all[int((NR + 1) / 2)] + all[int(NR / 2) + 1]) / 2}'; }

# cpu_of NAME WHO: the CPU time of the client or the servers per operation, in microseconds. That of the servers is 0
# unless the load had --pids.
cpu_of() {
  { line_of "$1" result; line_of "$1" spent | sed "s/.*$2 //"; } | tr -d , |
    awk 'NR == 1 {count = $1 * $4} NR == 2 {printf "%.1f", $1 * 1e6 / count}'
}

ratio_of() { awk -v a="$1" -v b="$2" 'BEGIN {printf "%.3f", a / b}'; }

# compare_in_pairs WHAT FIRST SECOND OPTION...: FIRST and SECOND are functions that pass the options to a
# put_load of their own name. They take turns to begin a pair. Expects: pairs, seconds, and cpu_user (WHO of cpu_of).
compare_in_pairs() {
  local pair name order ratios=() cpu_ratios=()
  local -A rate cpu
  for ((pair = 1; pair <= pairs; pair++)); do
    if ((pair % 2)); then order="$2 $3"; else order="$3 $2"; fi
    for name in $order; do
      "$name" "${@:4}" --seconds "$seconds"
      rate[$name]=$(line_of "$name" result | sed 's/,//g; s/ .*//')
      cpu[$name]=$(cpu_of "$name" "$cpu_user")
    done
    ratios+=("$(ratio_of "${rate[$2]}" "${rate[$3]}")")
    say "$1, pair $pair: ${rate[$2]}/s against ${rate[$3]}/s, ratio ${ratios[-1]}"
    if [ "${cpu[$3]}" != 0.0 ]; then
      cpu_ratios+=("$(ratio_of "${cpu[$2]}" "${cpu[$3]}")")
      say "  CPU of the $cpu_user: ${cpu[$2]} us against ${cpu[$3]} us each, ratio ${cpu_ratios[-1]}"
    fi
  done
  say "$1: median ratio $(median "${ratios[@]}")"
  if [ ${#cpu_ratios[@]} -gt 0 ]; then say "$1: median ratio of CPU $(median "${cpu_ratios[@]}")"; fi
}
