#!/usr/bin/env bash
# Retakes docs/key-browser.png: starts a node with sample data, and shows a folder in Chromium.
#
#   dist/ui-picture.sh [PORT]
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
work=$(mktemp -d)
keep=no
. "$home/e2e/lib/cluster.sh"
trap finish EXIT
build_if_missing
nodes=1
if [ $# -gt 0 ]; then ports[1]=$1; else choose_ports; fi
export KV_ENDPOINTS=localhost:${ports[1]} KV_TIMEOUT=60s
node_start 1
await_healthy

{
  printf 'shop/%s\t%s\n' \
    checkout '{"currency":"EUR","timeout_ms":4000,"providers":["card","sepa"]}' \
    database-password example \
    database-url 'postgres://db.internal:5432/shop' \
    log-level info \
    nginx.conf 'server {\n  listen 443 ssl;\n  server_name shop.example.com;\n}\n'
  printf 'shop/flags/%s\ttrue\n' dark-mode express-checkout gift-cards new-search saved-carts
  for i in {1..18}; do printf 'shop/services/api/%d\t{"host":"10.0.3.%d","port":8443}\n' "$i" "$i"; done
  for i in {1..2480}; do printf 'shop/tenants/%d\t{"plan":"team","region":"eu-west","seats":%d}\n' "$i" $((i % 40)); done
} >"$work/keys"
cli load "$work/keys" >/dev/null 2>&1
cli put shop/log-level debug >/dev/null
cli put shop/primary db-2.internal --ttl 1h >/dev/null

launch ui "$home/bin/kv-cli" ui
pids[2]=$! nodes=2 # so that it is stopped like a node
wait_until 60 "the key browser's link" grep -q http "$work/ui.out"
page=$(curl -sS -o /dev/null -w '%{redirect_url}' "$(grep -o -m 1 'http.*' "$work/ui.out")")'?prefix=shop/'
is_complete() { curl -sS "$page" | tr -d '\n' | grep '>Healthy<.*KiB' >/dev/null; }
wait_until 60 "the health and the sizes of the folders" is_complete

sandbox=()
if [ "$(id -u)" = 0 ]; then sandbox=(--no-sandbox); fi
chromium --headless "${sandbox[@]}" --disable-gpu --no-first-run --disable-background-networking \
  --disable-component-update --hide-scrollbars --user-data-dir="$work/browser" --window-size=1100,600 \
  --force-device-scale-factor=1.5 --screenshot="$home/docs/key-browser.png" "$page" >"$work/browser.out" 2>&1
echo "wrote docs/key-browser.png"
