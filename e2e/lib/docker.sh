# Sourced by demo/failover.sh --docker and e2e/quick-start: runs the cluster in containers. Replaces the functions
# of cluster.sh that start and signal processes. Nodes get only the variables that docker-compose.yml passes through, not
# node_options. kv-cli runs on this machine and uses the published ports. A separate project name keeps the containers
# apart from a cluster that already runs, but the ports are those of docker-compose.yml.
# shellcheck shell=bash disable=SC2154 # shares variables with its callers

project=kv-demo-$$
compose_file=docker-compose.yml

compose() { docker compose -p "$project" -f "$home/$compose_file" "$@"; }

build_image() {
  docker compose version >/dev/null 2>&1 || fail "docker compose is needed"
  compose build -q || fail "the image cannot be built"
}

tell_dead() {
  compose ps -a --format '{{.Name}} {{.Status}}' 2>/dev/null | quote
}

choose_ports() {
  local id
  for ((id = 1; id <= nodes; id++)); do
    ports[id]=$((9000 + id))
    is_port_free "${ports[id]}" || fail "port ${ports[id]} is taken: stop what listens there"
  done
}

node_start() { compose up -d --no-build --no-deps "node$1" >>"$work/docker.out" 2>&1 || fail "$(tail -n 2 "$work/docker.out")"; }

container_of() { compose ps -aq "node$1"; }

node_signal() { docker kill --signal "$2" "$(container_of "$1")" >/dev/null; }

node_wait() { return "$(docker wait "$(container_of "$1")")"; }

# `compose logs` would put terminal codes in front of the lines.
node_log() { docker logs "$(container_of "$1")" 2>&1; }

# The docker command takes some time, so this reads from its events when the signal was sent. Docker records the event
# after the delivery, and followers log the end of a process within milliseconds. Such a signal is therefore dated
# 50 ms earlier, so that their lines are not missed.
signal_time() {
  local nanos millis
  nanos=$(docker events --since "$(($2 / 1000 - 1))" --until "$(date +%s.%N)" \
    --filter "container=$(container_of "$1")" --filter event=kill --format '{{.TimeNano}}' | tail -n 1)
  millis=$((${nanos:-0} / 1000000))
  if [ "$3" != STOP ]; then millis=$((millis - 50)); fi
  printf '%s' $((millis > $2 ? millis : $2))
}

is_container_healthy() { [ "$(docker inspect -f '{{.State.Health.Status}}' "$(container_of "$1")")" = healthy ]; }

# Checks the health check of the image, and the policy that restarts a node after a restart of the machine.
check_installation() {
  local id
  for ((id = 1; id <= nodes; id++)); do
    wait_until 60 "docker to call node $id healthy" is_container_healthy "$id"
    check "restart policy of node $id" \
      "$(docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' "$(container_of "$id")")" unless-stopped
  done
  say "  ok: docker calls all nodes healthy"
}

cluster_stop() { compose --profile five down -v -t 1 >>"$work/docker.out" 2>&1 || true; }
