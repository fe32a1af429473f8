# Sourced after lib.sh, not run. Installs and runs a Kubernetes control plane on the nodes in KV_ENDPOINTS.
# Expects the variables home, keep and timeout_seconds (the limit of each wait).

declare -A components=()

# die CODE MESSAGE
die() {
  echo "${0##*/}: $2" >&2
  exit "$1"
}

# --- programs

# find_programs NAME PACKAGES PROGRAM...: if a program is not on the PATH, installs the packages into
# target/NAME. Exits with code 3 if that is not possible.
find_programs() {
  local prefix=$home/target/$1 packages=$2
  shift 2
  if hash "$@" 2>/dev/null; then return; fi
  PATH=$prefix/bin:$PATH
  if hash "$@" 2>/dev/null; then return; fi
  hash micromamba 2>/dev/null || die 3 "install micromamba, or put these programs on the PATH: $*"
  echo "installing $packages from conda-forge into $prefix (once)"
  # shellcheck disable=SC2086 # a list of words
  micromamba create -q -y -p "$prefix" --override-channels -c conda-forge $packages >/dev/null ||
    die 3 "micromamba could not install $packages"
}

find_kubernetes() {
  hash curl openssl 2>/dev/null || die 3 "install curl and openssl"
  find_programs kubernetes "kubernetes-server=1.34 kubernetes-client=1.34" \
    kube-apiserver kube-controller-manager kube-scheduler kubectl
}

# --- processes

# Sets work. When the script exits, its processes are killed and the directory is removed.
create_work_directory() {
  work=$(mktemp -d "${TMPDIR:-/tmp}/kv-kubernetes.XXXXXX")
  trap finish EXIT
  trap 'exit 130' INT TERM
  # The nodes run with their defaults, and kubectl never sees the user's own clusters.
  unset "${!KV_@}"
  export KUBECONFIG=$work/kubeconfig KUBECACHEDIR=$work/kubectl-cache KUBERC=off
}

finish() {
  local code=$? name
  trap '' INT TERM
  for name in "${!components[@]}"; do component_kill "$name"; done
  cluster_stop
  clear_work
  exit $code
}

# component_start PROGRAM OPTION...
component_start() {
  "$@" >>"$work/$1.out" 2>&1 </dev/null &
  components[$1]=$!
}

component_kill() {
  kill -s KILL "${components[$1]}" 2>/dev/null || true
  wait "${components[$1]}" 2>/dev/null || true
  unset "components[$1]"
}

# --- the control plane

# Chooses the port. Creates one key pair, for TLS and for service accounts, and an administrator's token.
create_credentials() {
  local token
  api_port=16443
  until is_port_free $api_port; do api_port=$((api_port + 1)); done
  token=$(openssl rand -hex 16)
  openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=kube-apiserver \
    -addext subjectAltName=IP:127.0.0.1 -keyout "$work/tls.key" -out "$work/tls.crt" 2>"$work/openssl.out" ||
    fail "openssl: $(tail -n 1 "$work/openssl.out")"
  echo "$token,admin,admin,system:masters" >"$work/tokens.csv"
  echo "Authorization: Bearer $token" >"$work/authorization"
  cat >"$KUBECONFIG" <<END
apiVersion: v1
kind: Config
clusters: [{name: demo, cluster: {server: "https://127.0.0.1:$api_port", certificate-authority: tls.crt}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: demo, context: {cluster: demo, user: admin}}]
current-context: demo
END
}

# api PATH [CURL_OPTION...]
api() {
  curl --disable --no-progress-meter --fail --noproxy '*' --max-time 90 --cacert "$work/tls.crt" \
    --header "@$work/authorization" "${@:2}" "https://127.0.0.1:$api_port$1"
}

# start_apiserver [OPTION...]
# Only --etcd-servers concerns the store. The endpoint reconciler is off because it rejects loopback addresses.
start_apiserver() {
  component_start kube-apiserver --etcd-servers "http://${KV_ENDPOINTS//,/,http://}" \
    --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port "$api_port" \
    --endpoint-reconciler-type none --service-cluster-ip-range 10.0.0.0/24 \
    --cert-dir "$work" --tls-cert-file "$work/tls.crt" --tls-private-key-file "$work/tls.key" \
    --token-auth-file "$work/tokens.csv" --authorization-mode RBAC \
    --service-account-issuer "https://127.0.0.1:$api_port" \
    --service-account-key-file "$work/tls.crt" --service-account-signing-key-file "$work/tls.key" "$@"
  eventually "kube-apiserver is ready" api /readyz --output /dev/null
}

# start_controller PROGRAM OPTION...
# With leader election, it would exit whenever the only apiserver is down for ten seconds.
start_controller() { component_start "$@" --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false; }

# --- checks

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
    [ $((SECONDS - start)) -lt $timeout_seconds ] ||
      fail "not true after $timeout_seconds s: $1. $(tail -n 1 "$work/attempt.out")"
    sleep 0.5
  done
  require_running
  say "  ok: $1 ($((SECONDS - start)) s)"
}

# lists COUNT ARGUMENT...: whether `kubectl get` lists that many objects.
lists() { [ "$(kubectl get --no-headers --request-timeout 60s "${@:2}" | wc -l)" -eq "$1" ]; }
