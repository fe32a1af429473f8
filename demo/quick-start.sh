#!/usr/bin/env bash
# Runs the Docker commands of the README and the tutorial, taken from their text, and checks the pages that they
# promise.
#
#   demo/quick-start.sh [--keep]
#
#   --keep    keep the directory with the output of docker
#
# Needs curl, and the ports 9001 to 9003 and 19001 to 19003. Without a running Docker engine, it says so and exits
# with code 0. Exits with code 1 at the first check that fails.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
keep=no

for option; do
  case $option in
    --keep) keep=yes ;;
    -h | --help) sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0 ;;
    *) echo "quick-start.sh: unknown option '$option'; see --help" >&2; exit 2 ;;
  esac
done
if ! docker info >/dev/null 2>&1; then
  echo "skipped: no Docker engine is running"
  exit 0
fi

work=$(mktemp -d "${TMPDIR:-/tmp}/kv-quick-start.XXXXXX")
. "$home/demo/lib.sh"
. "$home/demo/docker.sh"
# The commands then leave the containers and data of your own quick start alone.
export COMPOSE_PROJECT_NAME=$project
cd "$home"

cluster_stop() {
  docker rm -fv "$project-ui" >/dev/null 2>&1 || true
  compose down -v -t 1 >>"$work/docker.out" 2>&1 || true
}

trap finish EXIT
trap 'exit 130' INT TERM

# docker_block PAGE: prints the page's block that begins with `docker compose up`.
docker_block() { sed -n '/^docker compose up/,/^```/{/^```/q;p}' "$1"; }

# follow SCRIPT: runs commands as a reader would, and prints the last line of their output.
follow() {
  # shellcheck disable=SC2094 # both append
  bash -O expand_aliases -euxc "$1" </dev/null 2>>"$work/docker.out" | tee -a "$work/docker.out" | tail -n 1 ||
    fail "$(tail -n 3 "$work/docker.out")"
}

# shows URL TEXT: whether a browser finds the text on that page.
shows() { [[ $(curl -sL --max-time 10 -H 'Accept: text/html,application/xhtml+xml' "$1") == *"$2"* ]]; }

expect_page() {
  wait_until 60 "$1 to show $2" shows "$@"
  say "  ok: $1 shows $2"
}

choose_ports
build_image

say "== README"
docker_block README.md | quote
check "the value after the leader was killed" "$(follow "$(docker_block README.md)")" hello
check "running nodes" "$(compose ps --services | sort | xargs)" "node2 node3"
check "addresses in node 2's log" "$(node_log 2 | sed -n 's/.*status page: //p')" http://localhost:19002
expect_page http://localhost:19002 Degraded
expect_page http://localhost:19002 'href="http://localhost:19003"'
expect_page http://localhost:9002 'href="http://localhost:19002"'

say "== tutorial"
check "the value through the alias" "$(follow "$(docker_block docs/tutorial.md)"$'\nkv-cli --port 9002 get greeting')" hello
expect_page http://localhost:19001 Healthy

say "== key browser"
launch ui compose run --rm --name "$project-ui" ui
wait_until 120 "the link of the key browser" grep -qs 'each link works once' "$work/ui.out"
expect_page "$(grep -o -m 1 'http://.*' "$work/ui.out")" greeting
say "passed in $SECONDS s"
