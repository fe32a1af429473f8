# Sourced, not run. What the checks e2e/s3-* share. Expects the variable home.
#
# Their S3 servers come from the PATH, or are installed with micromamba into target. Everything runs in a network namespace
# without a route out, so they need curl, openssl, iproute2 and unshare, and either root or user namespaces. They exit with
# code 1 at the first check that fails, and with code 2 if a program is not available.
# shellcheck shell=bash disable=SC2034,SC2154 # shares variables with its callers

keep=no
inside=no
timeout_seconds=180

. "$home/e2e/lib/cluster.sh"
. "$home/e2e/lib/network.sh"
. "$home/e2e/lib/programs.sh"
. "$home/e2e/lib/s3.sh"

take_option() {
  case $1 in
    --keep) keep=yes ;;
    --inside) inside=yes ;;
    -h | --help) sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0 ;;
    *) die 2 "unknown option '$1'; see --help" ;;
  esac
}

# isolate OPTION...: restarts the script in a network namespace without a route out, and enters its work directory.
isolate() {
  if [ $inside = no ]; then
    has_namespaces || die 2 "needs iproute2 and unshare, and either root or user namespaces"
    [ -r "$home/kv-s3/target/s3/kv-s3.jar" ] || die 2 "not built yet: mvn -B -DskipTests package"
    exec "${isolated[@]}" "$0" --inside "$@"
  fi
  create_work_directory
  cd "$work" || exit
  ip link set lo up
  unset {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY
  export KV_JAVA_OPTS=-XX:TieredStopAtLevel=1
}

# --- commands and checks

server() { "$home/bin/kv-server" "$@"; }

# s3 METHOD PATH [OPTION...]
s3() { "${s3_curl[@]}" ${AWS_CA_BUNDLE:+--cacert "$AWS_CA_BUNDLE"} -X "$1" "$AWS_ENDPOINT_URL/$2" "${@:3}"; }

# prints PATTERN COMMAND...
prints() { "${@:2}" >command.out 2>&1 && grep -qE -e "$1" command.out; }

succeeds() { prints "$@" || fail "expected '$1' from ${*:2}: $(<command.out)"; }

# refused CODE PATTERN COMMAND...: a refusal must not wait for the retries of an outage.
refused() {
  local code=0 start=$SECONDS
  "${@:3}" >command.out 2>&1 || code=$?
  { [ $code = "$1" ] && grep -qE -e "$2" command.out; } || fail "expected code $1 and '$2', got $code: $(<command.out)"
  [ $((SECONDS - start)) -lt 30 ] || fail "refused only after $((SECONDS - start)) s: $(<command.out)"
  cat command.out >>refusals.out
  say "  ok: code $1: $(grep -m 1 -E -e "$2" command.out)"
}

now() { date -u +%FT%T.%3NZ; }

# block PAGE HEADING: prints the first code block of that section.
block() {
  awk -v heading="$2" '
    /^```/ { inside = !inside; blocks += inside; next }
    !inside && /^#/ { found = (substr($0, index($0, " ") + 1) == heading); blocks = 0 }
    found && inside && blocks == 1' "$home/docs/$1" | grep . || fail "$1 has no block under '$2'"
}

# --- servers

create_s3_certificate() {
  quietly openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=s3 -addext subjectAltName=IP:127.0.0.1,DNS:s3.test \
    -keyout s3.key -out s3.crt
}

# Starts SeaweedFS without TLS, with the bucket "backups".
start_seaweedfs() {
  use_s3 http://127.0.0.1:8333
  s3_command "$work/s3" 127.0.0.1
  component_start "${command_line[@]}"
  eventually "the bucket exists" s3 PUT backups
}

# Gives the bucket the versioning and the lifecycle rule of the manual. Needs mc.
keep_versions() {
  export MC_CONFIG_DIR=$work/mc MC_HOST_local=http://$s3_key:$s3_secret@127.0.0.1:8333
  quietly mc version enable local/backups
  block bucket.md 'Lifecycle rule' >lifecycle.json
  quietly mc ilm import local/backups <lifecycle.json
  succeeds '"NoncurrentDays": *7' mc ilm export local/backups
}

# Starts MinIO with that bucket. The tools' user has only the policy of the manual.
start_minio() {
  use_s3 http://127.0.0.1:8333
  export MINIO_UPDATE=off MINIO_CALLHOME_ENABLE=off MINIO_BROWSER=off MINIO_ROOT_USER=$s3_key MINIO_ROOT_PASSWORD=$s3_secret
  component_start minio server data --address 127.0.0.1:8333 --certs-dir certs
  eventually "the bucket exists" s3 PUT backups
  keep_versions
  block bucket.md Permissions >policy.json
  quietly mc admin policy create local raftkv policy.json
  quietly mc admin user add local operator "$s3_secret"
  quietly mc admin policy attach local raftkv --user operator
  export AWS_ACCESS_KEY_ID=operator
}

# Puts s3_proxy.py between the tools and SeaweedFS. Its requests are in proxy.out.
start_proxy() {
  create_s3_certificate
  imitate nothing
  component_start_as proxy python3 "$home/e2e/src/test/python/s3_proxy.py"
  export AWS_ENDPOINT_URL=https://127.0.0.1:8443 AWS_CA_BUNDLE=$work/s3.crt
  eventually "the proxy forwards" s3 GET backups --output /dev/null
}

# imitate BEHAVIOR [ARGUMENT]: see s3_proxy.py. Also empties its log.
imitate() {
  echo "$*" >behavior
  : >proxy.out
}

start_one_node() {
  nodes=1
  choose_ports
  export KV_ENDPOINTS=127.0.0.1:${ports[1]}
  start_nodes
}

# has_copied INDEX: whether the off-site copy goes beyond it.
has_copied() { [ "$(cli status -o json | grep -o '"copy_index":[0-9]*' | cut -d : -f 2)" -gt "$1" ]; }

# put_and_copy KEY VALUE: returns once the bucket has the write.
put_and_copy() {
  local index
  index=$(status_of 1 applied)
  quietly cli put "$1" "$2"
  eventually "the bucket has '$2'" has_copied "$index"
}
