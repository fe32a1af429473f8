#!/usr/bin/env bash
# Retakes the README's pictures: docs/status-page.png and, with ui-picture.sh, docs/key-browser.png.
#
#   dist/pictures.sh [--seconds N]
#
#   --seconds   how long to send requests, which fill the charts; default 180
#
# Needs chromium, and uses the font Inter if it is installed. Run it on a quiet machine: the status page shows
# latencies.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
keep=no
seconds=180

while [ $# -gt 0 ]; do
  case $1 in
    --seconds) seconds=${2:-}; shift $(($# > 1)) ;;
    -h | --help) sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0 ;;
    *) echo "pictures.sh: unknown option '$1'; see --help" >&2; exit 2 ;;
  esac
  shift
done
[[ $seconds =~ ^[1-9][0-9]*$ ]] || { echo "pictures.sh: --seconds needs a positive whole number" >&2; exit 2; }
command -v chromium >/dev/null || { echo "pictures.sh: chromium is needed" >&2; exit 2; }

work=$(mktemp -d "${TMPDIR:-/tmp}/kv-pictures.XXXXXX")
. "$home/e2e/lib/cluster.sh"
trap finish EXIT
trap 'exit 130' INT TERM

sample_keys() {
  local n
  for n in {1..24}; do echo "services/web/$n 10.0.1.$n:8080"; done
  for n in {1..1800}; do echo "sessions/$n {\"user\":$n,\"cart\":[]}"; done
  for n in {1..300}; do echo "tenants/$n/plan standard"; done
}

# Prints commands for kv-cli shell, at a rate that varies slowly.
traffic() {
  local end=$((SECONDS + seconds)) n
  while [ $SECONDS -lt $end ]; do
    for ((n = 0; n < 6 + SECONDS / 10 % 4; n++)); do
      echo "get services/web/$((RANDOM % 24 + 1))"
      echo "put sessions/$((RANDOM % 1800 + 1)) {\"user\":$RANDOM,\"cart\":[]}"
    done
    sleep 0.1
  done
}

# The fallback font, DejaVu Sans, is so wide that the legends of the charts wrap.
export FONTCONFIG_FILE=$work/fonts.conf
cat >"$FONTCONFIG_FILE" <<'END'
<fontconfig>
  <include>/etc/fonts/fonts.conf</include>
  <match>
    <test name="family" qual="all" compare="not_eq"><string>monospace</string></test>
    <edit name="family" mode="prepend" binding="strong"><string>Inter</string></edit>
  </match>
</fontconfig>
END

build_if_missing
choose_ports
export KV_ENDPOINTS=localhost:${ports[1]},localhost:${ports[2]},localhost:${ports[3]} KV_TIMEOUT=60s
for id in 1 2 3; do
  node_options=(--http-port $((ports[id] + 10000)))
  node_start $id
done
await_healthy 120s
sample_keys | at 2 load - >/dev/null 2>&1 || fail "cannot load the sample keys"
cli transfer 1 >/dev/null
cli backup "$work/backup" >/dev/null 2>&1 || fail "cannot take a backup"

say "sending requests for $seconds s"
traffic | cli --port "${ports[1]}" shell >/dev/null
sandbox=()
if [ "$(id -u)" = 0 ]; then sandbox=(--no-sandbox); fi
chromium --headless "${sandbox[@]}" --disable-gpu --no-first-run --disable-background-networking \
  --disable-component-update --hide-scrollbars --user-data-dir="$work/browser" --window-size=1280,716 \
  --screenshot="$home/docs/status-page.png" "http://localhost:$((ports[1] + 10000))/" >"$work/browser.out" 2>&1 ||
  fail "chromium: $(tail -n 1 "$work/browser.out")"
say "wrote docs/status-page.png"
cluster_stop

"$home/dist/ui-picture.sh"
