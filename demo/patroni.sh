#!/usr/bin/env bash
# Runs Patroni with two PostgreSQL servers on three nodes, with TLS and a restricted user. Killing the nodes'
# leader must not disturb PostgreSQL, and killing the primary must cause exactly one failover.
# Finally etcdctl deletes Patroni's configuration, and kv-cli revert brings it back.
#
#   demo/patroni.sh [--kills N] [--from-etcd] [--keep]
#
#   --kills      how often the leader is killed (default 20)
#   --from-etcd  start on a real etcd, and move to the nodes by the steps in docs/migrate.md
#   --keep       keep the directory with logs and data
#
# Needs openssl, curl and Debian's packages patroni, python3-etcd, python3-idna and postgresql. Under root, Patroni
# runs as the user postgres. Finds etcd and etcdctl on the PATH or where `bench/peers.sh etcd etcdctl` puts it.
#
# Exits with code 1 at the first check that fails, and with code 2 if a program is not available. The output
# is also written to demo_step1.log to demo_step5.log in the current directory.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
kills=20
from_etcd=no
keep=no
timeout_seconds=180
prefix=/service/demo/
declare -a sql_ports=() rest_ports=() as_owner=()

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

. "$home/e2e/lib/cluster.sh"
. "$home/e2e/lib/programs.sh"
. "$home/e2e/lib/etcd.sh"

while [ $# -gt 0 ]; do
  case $1 in
    --kills) kills=${2:-}; shift $(($# > 1)) ;;
    --from-etcd) from_etcd=yes ;;
    --keep) keep=yes ;;
    -h | --help) usage; exit 0 ;;
    *) die 2 "unknown option '$1'; see --help" ;;
  esac
  shift
done
require_count --kills "$kills"

require_disk 2000
PATH=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1):$PATH
hash patroni patronictl postgres psql openssl curl 2>/dev/null ||
  die 2 "install openssl, curl, patroni, python3-etcd, python3-idna and postgresql"
find_etcd
create_work_directory
# These nodes are killed before the optimizing compiler pays off.
export KV_JAVA_OPTS=-XX:TieredStopAtLevel=1
# On a busy machine, a cold kv-cli needs seconds for its TLS handshakes and login.
export KV_TIMEOUT=30s

# --- certificates and users

# A company's CA, and one certificate without a raftkv:// URI for all servers. Clients need none.
create_certificates() {
  local new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1)
  quietly "${new[@]}" -subj /CN=ca -addext keyUsage=critical,keyCertSign -keyout "$work/ca.key" -out "$work/ca.crt"
  quietly "${new[@]}" -subj /CN=store -CA "$work/ca.crt" -CAkey "$work/ca.key" -addext basicConstraints=CA:false \
    -addext subjectAltName=DNS:localhost,IP:127.0.0.1 -keyout "$work/tls.key" -out "$work/tls.crt"
  chmod a+r "$work/ca.crt"
}

create_users() {
  quietly cli user add root --new-password-file <(echo "$root_password")
  quietly cli user grant-role root root
  quietly cli role add patroni
  quietly cli role grant patroni readwrite $prefix --prefix
  quietly cli user add patroni --new-password-file <(echo "$patroni_password")
  quietly cli user grant-role patroni patroni
  quietly cli auth enable
}

create_etcd_users() {
  quietly etcdctl user add root --interactive=false <<<"$root_password"
  quietly etcdctl user grant-role root root
  quietly etcdctl role add patroni
  quietly etcdctl role grant-permission patroni readwrite $prefix --prefix
  quietly etcdctl user add patroni --interactive=false <<<"$patroni_password"
  quietly etcdctl user grant-role patroni patroni
  quietly etcdctl auth enable
}

as_patroni() { KV_USER=patroni KV_PASSWORD=$patroni_password cli "$@"; }

# --- Patroni

# Chooses ports and creates a directory for each server. PostgreSQL refuses to run as root.
prepare_servers() {
  local server port=15432
  for server in 1 2; do
    sql_ports[server]=$(free_port $port)
    rest_ports[server]=$(free_port $((sql_ports[server] + 1)))
    port=$((rest_ports[server] + 1))
    mkdir -m 700 "$work/pg$server"
  done
  if [ "$(id -u)" = 0 ]; then
    chmod 711 "$work"
    chown postgres: "$work"/pg[12]
    as_owner=(setpriv --reuid postgres --regid postgres --init-groups)
  fi
  PGPASSWORD=$(openssl rand -hex 16)
  export PGPASSWORD
}

# configure_patroni HOSTS [LINE]: writes patroni.yml for both servers, with a further line in the etcd3 section.
configure_patroni() {
  local server
  for server in 1 2; do
    "${as_owner[@]}" tee "$work/pg$server/patroni.yml" >/dev/null <<END
scope: demo
name: pg$server
etcd3:
  hosts: $1
  protocol: https
  cacert: $work/ca.crt
  username: patroni
  password: "$patroni_password"
  ${2:-}
restapi: {listen: "127.0.0.1:${rest_ports[server]}", connect_address: "127.0.0.1:${rest_ports[server]}"}
watchdog: {mode: "off"}
bootstrap:
  dcs: {ttl: 20, loop_wait: 1, retry_timeout: 3, postgresql: {use_pg_rewind: true}}
  initdb: [data-checksums, no-sync, {locale: C}]
postgresql:
  listen: 127.0.0.1:${sql_ports[server]}
  connect_address: 127.0.0.1:${sql_ports[server]}
  data_dir: $work/pg$server/data
  pgpass: $work/pg$server/pgpass
  authentication:
    superuser: {username: postgres, password: "$PGPASSWORD"}
    replication: {username: replicator, password: "$PGPASSWORD"}
  basebackup: {checkpoint: fast}
  parameters: {unix_socket_directories: "", shared_buffers: 16MB}
  pg_hba: [host all all 127.0.0.1/32 scram-sha-256, host replication all 127.0.0.1/32 scram-sha-256]
END
  done
}

start_patroni() {
  component_start_as "pg$1" "${as_owner[@]}" env -C "$work/pg$1" -u PGPASSWORD HOME="$work/pg$1" patroni patroni.yml
}

# SIGQUIT stops PostgreSQL as a crash does, but leaves no shared memory behind.
crash_postgres() {
  local pid
  pid=$(head -n 1 "$work/pg$1/data/postmaster.pid" 2>/dev/null) || return 0
  kill -s QUIT "$pid" 2>/dev/null || return 0
  for _ in {1..100}; do
    if [ -e "$work/pg$1/data/postmaster.pid" ]; then sleep 0.1; fi
  done
}

stop_daemons() {
  crash_postgres 1
  crash_postgres 2
}

control() { quietly patronictl --config-file "$work/pg1/patroni.yml" "$@"; }

# rest SERVER PATH: whether this health check of Patroni's REST API passes.
rest() {
  curl --disable --no-progress-meter --fail --noproxy '*' --max-time 5 --output /dev/null \
    "http://127.0.0.1:${rest_ports[$1]}$2"
}

# logged PATTERN: counts the matching lines in the logs of both Patronis.
logged() { cat "$work"/pg[12].out | grep -c -E "$1" || true; }

renewals() { logged 'I am \(pg[12]\), the leader with the lock'; }

has_renewals() { [ "$(renewals)" -ge "$1" ]; }

# --- PostgreSQL

psql_options=(--no-psqlrc --quiet --tuples-only --no-align --host 127.0.0.1 --username postgres)

# sql SERVER STATEMENT
sql() { psql "${psql_options[@]}" --port "${sql_ports[$1]}" --command "$2"; }

# start_writer SERVER: inserts ten rows per second in one session, and exits at the first error.
start_writer() {
  sql "$1" 'create table if not exists beats (at timestamptz default clock_timestamp())' 2>/dev/null
  printf '%s\n' 'insert into beats default values \watch 0.1' >"$work/writer.sql"
  component_start_as writer psql "${psql_options[@]}" --port "${sql_ports[$1]}" --file "$work/writer.sql"
}

# receives_writes SERVER MILLIS: whether the server is a replica and has a row written after that time.
receives_writes() {
  [ "$(sql "$1" "select pg_is_in_recovery() and max(at) > '$(stamp_of_ms "$2")' from beats")" = t ]
}

timeline() { sql "$1" 'select substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)::int'; }

# --- the steps

start_servers() {
  start_patroni 1
  eventually "pg1 is the primary" rest 1 /primary
  start_writer 1
  start_patroni 2
  eventually "pg2 replicates its writes" receives_writes 2 "$(now_ms)"
}

start_on_nodes() {
  start_nodes
  create_users
  export KV_USER=root KV_PASSWORD=$root_password
  configure_patroni "$KV_ENDPOINTS"
  start_servers
}

# Recent versions of etcd hide the member list from Patroni until it logs in, which use_proxies avoids.
start_on_etcd() {
  choose_etcd_url https
  export ETCDCTL_CACERT=$work/ca.crt
  start_etcd "$work/etcd" --cert-file "$work/tls.crt" --key-file "$work/tls.key"
  create_etcd_users
  export ETCDCTL_USER=root:$root_password KV_USER=root KV_PASSWORD=$root_password
  configure_patroni "$etcd_address" 'use_proxies: true'
  start_servers
}

move_from_etcd() {
  local server
  control pause --wait
  for server in 1 2; do
    kill -s TERM "${components[pg$server]}"
    wait "${components[pg$server]}" || true
    unset "components[pg$server]"
  done
  move_to_nodes
  configure_patroni "$KV_ENDPOINTS"
  start_patroni 1
  eventually "pg1 is the primary" rest 1 /primary
  start_patroni 2
  eventually "pg2 is a replica" rest 2 /replica
  control resume --wait
}

check_restrictions() {
  if as_patroni put /service/other/leader pg1 >"$work/denied.out" 2>&1; then fail "patroni can write outside $prefix"; fi
  grep -q -i 'permission' "$work/denied.out" || fail "unexpected error: $(<"$work/denied.out")"
  say "  ok: the user patroni cannot write outside $prefix"
}

# The killed node stays down until Patroni has renewed its lease twice without it.
kill_and_restart_leader() {
  kill_leader
  eventually "node $ended is killed, node $successor leads, and pg1 renews its lease" has_renewals $(($(renewals) + 2))
  node_start "$ended"
  await_healthy
}

check_no_failover() {
  check "the leader key, with its indexes and lease" "$(leader_key)" "$1"
  check "timeline" "$(timeline 1)" 1
  check "demotions and promotions" "$(logged 'demot(ed|ing) self|Demoting self|promoted self')" 0
  eventually "the writer's session is still open, and pg2 replicates" receives_writes 2 "$(now_ms)"
  say "  $(sql 1 "select count(*) || ' writes, at most ' || round(extract(epoch from max(gap)) * 1000) || ' ms apart'
    from (select at - lag(at) over (order by at) as gap from beats) as gaps")"
  say "  Patroni switched to another node $(logged 'Selected new etcd server') times, including its starts"
}

# The primary's Patroni would write its own copy back within a second, so it is paused meanwhile. The longer TTL
# keeps its lease alive.
delete_and_revert_config() {
  local config
  control edit-config --force --set ttl=300
  eventually "pg2 has the new configuration" has_renewals $(($(renewals) + 3))
  config=$(as_patroni get ${prefix}config)
  kill -s STOP "${components[pg2]}"
  ETCDCTL_ENDPOINTS=$(endpoint_urls https) ETCDCTL_CACERT=$work/ca.crt ETCDCTL_USER=root:$root_password \
    quietly etcdctl del ${prefix}config --dial-timeout 30s --command-timeout 30s
  KV_USER=patroni KV_PASSWORD=$patroni_password revert_last_delete ${prefix}config
  check "the configuration" "$(as_patroni get ${prefix}config)" "$config"
  kill -s CONT "${components[pg2]}"
  eventually "the same Patroni still leads" has_renewals $(($(renewals) + 2))
  eventually "the writer's session is still open, and pg1 replicates" receives_writes 1 "$(now_ms)"
}

leader_key() { as_patroni get ${prefix}leader --output json || fail "the leader key was not read"; }

# --- the demonstration

build_if_missing
started=$SECONDS
root_password=$(openssl rand -hex 16)
patroni_password=$(openssl rand -hex 16)
create_certificates
prepare_servers
choose_endpoints
configure_tls "$work/tls.crt" "$work/tls.key" "$work/ca.crt" --tls-client-auth no

if [ $from_etcd = yes ]; then
  title 1 "start $(patroni --version) on etcd, and move it to three nodes"
  start_on_etcd
  move_from_etcd
else
  title 1 "start $(patroni --version) on three nodes"
  start_on_nodes
fi
check_restrictions

title 2 "kill the nodes' leader $kills times"
key_before=$(leader_key)
for _ in $(seq "$kills"); do kill_and_restart_leader; done
check_no_failover "$key_before"

title 3 "kill the primary and its Patroni"
component_kill writer
component_kill pg1
crash_postgres 1
eventually "pg2 is the primary" rest 2 /primary
eventually "it accepts writes" sql 2 'insert into beats default values'
start_writer 2

title 4 "start the old primary again"
start_patroni 1
eventually "pg1 replicates the writes of pg2" receives_writes 1 "$(now_ms)"
check "the leader key" "$(as_patroni get ${prefix}leader)" pg2
check "timeline" "$(timeline 2)" 2
check "promotions" "$(logged 'promoted self')" 1

title 5 "delete Patroni's configuration with etcdctl, and revert that"
delete_and_revert_config
say "passed in $((SECONDS - started)) s"
