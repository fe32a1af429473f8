# Sourced after cluster.sh, not run. Finds, runs and checks other programs next to the nodes.
# Expects the variables home, keep and timeout_seconds (the limit of each wait).
# shellcheck shell=bash disable=SC2034,SC2154 # shares variables with its callers

declare -A components=()

# die CODE MESSAGE
die() {
  echo "${0##*/}: $2" >&2
  exit "$1"
}

# require_count OPTION VALUE
require_count() { [[ $2 =~ ^[1-9][0-9]{0,5}$ ]] || die 2 "$1 needs a positive whole number, not '$2'"; }

ratio_of() { awk -v a="$1" -v b="$2" 'BEGIN {printf "%.3f", a / b}'; }

# --- programs

# find_programs NAME PACKAGES PROGRAM...: if a program is not on the PATH, installs the packages into
# target/NAME. Exits with code 2 if that is not possible.
find_programs() {
  local prefix=$home/target/$1 packages=$2
  shift 2
  if hash "$@" 2>/dev/null; then return; fi
  PATH=$prefix/bin:$PATH
  if hash "$@" 2>/dev/null; then return; fi
  hash micromamba 2>/dev/null || die 2 "install micromamba, or put these programs on the PATH: $*"
  echo "installing $packages from conda-forge into $prefix (once)"
  # shellcheck disable=SC2086 # a list of words
  micromamba create -q -y -p "$prefix" --override-channels -c conda-forge $packages >/dev/null ||
    die 2 "micromamba could not install $packages"
}

# --- processes

# require_disk MEGABYTES [DIRECTORY]
require_disk() {
  local directory=${2:-${TMPDIR:-/tmp}} free
  free=$(df -Pk "$directory" | awk 'NR == 2 {print int($4 / 1000)}')
  [ "$free" -ge "$1" ] || die 1 "$directory has $free MB free, and $1 MB are needed"
}

# Sets work. When the script exits, its processes are killed and the directory is removed.
create_work_directory() {
  work=$(mktemp -d "${TMPDIR:-/tmp}/kv-demo.XXXXXX")
  trap finish EXIT
  trap 'exit 130' INT TERM
  # The nodes run with their defaults, and no client sees the user's own clusters.
  unset "${!KV_@}" "${!ETCD_@}" "${!ETCDCTL_@}" "${!PATRONI_@}" "${!PG@}"
  export KUBECONFIG=$work/kubeconfig KUBECACHEDIR=$work/kubectl-cache KUBERC=off
}

finish() {
  local code=$? name
  trap '' INT TERM
  for name in "${!components[@]}"; do component_kill "$name"; done
  stop_daemons
  cluster_stop
  clear_work
  exit $code
}

# Replaced by scripts whose components leave daemons behind.
stop_daemons() { :; }

# component_start PROGRAM OPTION...
component_start() { component_start_as "$1" "$@"; }

# component_start_as NAME PROGRAM OPTION...: its output goes to $work/NAME.out.
component_start_as() {
  launch "$@"
  components[$1]=$!
}

component_kill() {
  kill -s KILL "${components[$1]}" 2>/dev/null || true
  wait "${components[$1]}" 2>/dev/null || true
  unset "components[$1]"
}

# free_port FIRST: prints the first free port from FIRST on.
free_port() {
  local port=$1
  until is_port_free "$port"; do port=$((port + 1)); done
  echo "$port"
}

# --- the nodes

choose_endpoints() {
  choose_ports
  export KV_ENDPOINTS=127.0.0.1:${ports[1]},127.0.0.1:${ports[2]},127.0.0.1:${ports[3]}
}

# Gives each node a client port, which other programs then use.
choose_client_ports() {
  local id port=9200
  for id in 1 2 3; do
    port=$(free_port $((port + 1)))
    second_ports[id]=$port
    client_endpoints=${client_endpoints:+$client_endpoints,}127.0.0.1:$port
  done
}

# endpoint_urls SCHEME
endpoint_urls() {
  local endpoints=${client_endpoints:-$KV_ENDPOINTS}
  echo "$1://${endpoints//,/,$1://}"
}

# configure_tls CERT KEY CA [OPTION...]: gives all nodes this certificate, a cluster secret, and further options.
configure_tls() {
  (umask 077 && openssl rand -hex 32 >"$work/cluster-secret")
  node_options=(--tls-cert "$1" --tls-key "$2" --tls-ca "$3" --cluster-secret-file "$work/cluster-secret" "${@:4}")
  export KV_TLS_CA=$3
}

start_nodes() {
  local id
  for ((id = 1; id <= nodes; id++)); do node_start $id; done
  await_healthy
}

# revert_last_delete KEY | --prefix PREFIX: finds the last deletion in the history, and returns to the index before it.
# Exit code 1 is no failure: a program has changed one of its keys during the revert, and that change was kept.
revert_last_delete() {
  local index code=0
  index=$(cli history "$@" | awk -F '\t' '$3 == "delete" { last = $1 } END { print last }')
  [ -n "$index" ] || fail "the history has no deletion"
  say "  kv-cli revert $* --to $((index - 1)) --yes"
  cli revert "$@" --to $((index - 1)) --yes >"$work/revert.out" 2>&1 || code=$?
  tail -n 4 "$work/revert.out" | quote
  [ $code -le 1 ] || fail "revert exited with code $code"
}

# Sets ended (the id of the killed node) and successor.
kill_leader() {
  end_leader KILL
  node_wait "$ended" || true
  unset "pids[ended]"
  successor=$(await_leader)
}

# --- checks

# quietly COMMAND...: prints the command's output only if it fails.
quietly() { "$@" >"$work/command.out" 2>&1 || fail "$*: $(<"$work/command.out")"; }

require_running() {
  local id name
  for id in "${!pids[@]}"; do
    kill -0 "${pids[id]}" 2>/dev/null || fail "node $id has exited"
  done
  for name in "${!components[@]}"; do
    kill -0 "${components[$name]}" 2>/dev/null || fail "$name has exited: $(tail -n 1 "$work/$name.out")"
  done
}

# eventually CLAIM COMMAND...: repeats the command until it succeeds. Fails at once if a process exits.
eventually() {
  local start=$SECONDS
  until "${@:2}" 2>"$work/attempt.out"; do
    require_running
    [ $((SECONDS - start)) -lt "$timeout_seconds" ] ||
      fail "not true after $timeout_seconds s: $1. $(tail -n 1 "$work/attempt.out")"
    sleep 0.5
  done
  require_running
  say "  ok: $1 ($((SECONDS - start)) s)"
}
