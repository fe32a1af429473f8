#!/usr/bin/env bash
# The key browser on three nodes with a million keys: times every kind of page and a search through all
# keys, and reports the peak memory of kv-cli ui and the elections.
#
#   bench/ui.sh [--keys N] [--port N] [--keep]
#
#   --keys  45% are in one folder, 45% have a folder each, and 10% are in 100 folders (default 1000000)
#   --port  of the first node; the others have the next two (default: free ports from 9001)
#   --keep  keep the directory with logs and data
#
# Exits with 0 if every page loaded within a second and there was no election. Needs curl and Linux.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
. "$home/bench/lib.sh"
keys=1000000
port=

while [ $# -gt 0 ]; do
  case $1 in
    --keys) keys=${2:?}; shift ;;
    --port) port=${2:?}; shift ;;
    --keep) keep=yes ;;
    -h | --help) sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0 ;;
    *) echo "ui.sh: unknown option '$1'; see --help" >&2; exit 2 ;;
  esac
  shift
done
if [ -n "$port" ]; then choose_ports() { ports=([1]=$port [2]=$((port + 1)) [3]=$((port + 2))); }; fi

begin ui
others=()
stop_others() {
  local code=$? pid
  # Before the nodes stop, or kv-cli lock would keep trying to release its lock.
  for pid in "${others[@]}"; do
    kill "$pid" 2>/dev/null || true
    wait "$pid" 2>/dev/null || true
  done
  (exit $code) && finish || finish
}
trap stop_others EXIT
start_cluster

cli put old/key "written before all others" >/dev/null
awk -v keys="$keys" 'BEGIN {
  for (i = 0; i < keys; i++) {
    if (i % 20 < 9) key = sprintf("flat/%07d", i)
    else if (i % 20 < 18) key = sprintf("tree/%07d/state", i)
    else key = sprintf("wide/%03d/%07d", i / 20 % 100, i)
    printf "%s\t{\"id\":%d,\"state\":\"active\",\"owner\":\"team-%d\"}\n", key, i, i % 97
  }}' >"$work/keys"
cli load --timeout 60s "$work/keys" >/dev/null 2>"$work/load.out" || fail "the load failed: $(tail -n 1 "$work/load.out")"
head -c $((1536 * 1024)) /dev/urandom | cli put large/binary - >/dev/null
launch lock "$home/bin/kv-cli" lock wide/099/lock --ttl 60s -- sleep 3600
others+=($!)
launch ui "$home/bin/kv-cli" ui
ui=$!
others+=("$ui")
wait_until 60 "the key browser's link" grep -q http "$work/ui.out"
base=$(curl -sS -o /dev/null -w '%{redirect_url}' "$(grep -o -m 1 'http.*' "$work/ui.out")")
say "keys: $(cli count '')"

term() { cli status 2>/dev/null | awk '$1 ~ /^[0-9]+$/ && $4 + 0 > most {most = $4} END {print most}'; }
first_term=$(term)
slow=0

# page NAME TEXT PATH CURL_OPTION...: loads a page three times, which must contain TEXT.
page() {
  local times=() result
  for _ in 1 2 3; do
    result=$(curl -sSL --fail -o "$work/page" -w '%{time_total}' -H "Origin: ${base%/*/}" "${@:4}" "$base$3") ||
      fail "$1 failed"
    grep -q -a -e "$2" "$work/page" || fail "$1 lacks '$2'"
    times+=("$(awk -v s="$result" 'BEGIN {printf "%d", s * 1000}')")
    if [ "${times[-1]}" -ge 1000 ]; then slow=$((slow + 1)); fi
    # A large preview continues in the background.
    if grep -q -a 'Preparing the preview' "$work/page"; then
      curl -sS -o /dev/null -H "Origin: ${base%/*/}" -d "id=$(field id)" "${base}cancel"
    fi
  done
  say "$(printf '%-40s %6s %6s %6s ms' "$1" "${times[@]}")"
}
field() { sed -n "s/.*name=\"$1\" value=\"\([^\"]*\)\".*/\1/p" "$work/page" | sed -n 1p; }

page "all keys, in a new process" flat/ ''
page "folder of keys" Next '?prefix=flat/'
page "folder of keys, a later page" Previous "?prefix=flat/&from=$(printf %07d $((keys / 2)))"
page "folder of keys, backwards" Next "?prefix=flat/&before=$(printf %07d $((keys / 2)))"
page "folder of small folders" '1 key' '?prefix=tree/'
page "folder of large folders" Next '?prefix=wide/'
page "jump to a prefix" flat/0000100 'go?to=flat/00001'
page "value" active 'key?key=flat/0000001'
page "value of 1.5 MiB" 'first 32' 'key?key=large/binary'
page "editor" active 'edit?key=flat/0000001'
base_index=$(field base)
page "preview of an edit" Save edit -d "key=flat/0000001&base=$base_index&format=TEXT&value=new"
page "save" Saved edit -d "key=flat/0000001&base=$base_index&format=TEXT&value=new&save=1&previewed=$(field previewed)"
page "editor for 1.5 MiB" textarea 'edit?key=large/binary'
page "preview of a deletion" 'Delete this' 'delete?key=flat/0000002'
page "all changes" Index history
page "history of a large folder" Index 'history?prefix=tree/'
page "history of an old key" 'Index\|No changes\|no changes' 'history?key=old/key'
page "check for live changes" poll "poll?key=old/key&since=$((keys - 1000))"
page "revert of a key" 'Revert\|Preparing' plan -d "key=flat/0000001&to=$((keys - 1000))"
page "revert of all keys" 'Revert\|Preparing' plan -d "to=$((keys - 1000))"
page "deletion of a large folder" 'Delete\|Preparing' plan -d 'prefix=flat/&delete=all'
page "locks" '>holder<\|Continue' locks
grep -q '>holder<' "$work/page" || say "  the search for locks needs another page"
page "clients" Busiest clients

# Follows Continue to the end, as the page's script does. The lock is the only match, and among the last keys.
next='search?to=099/LOCK'
steps=0 slowest=0 started=$(now_ms)
while [ -n "$next" ]; do
  took=$(curl -sS --fail -o "$work/page" -w '%{time_total}' "$base$next" | awk '{printf "%d", $1 * 1000}') ||
    fail "the search failed"
  steps=$((steps + 1)) slowest=$((took > slowest ? took : slowest))
  if [ "$took" -ge 1000 ]; then slow=$((slow + 1)); fi
  next=$(sed -n 's/.*class="button more" href="\([^"]*\)".*/\1/p' "$work/page" | sed 's/&amp;/\&/g')
done
total=$(($(now_ms) - started))
check "the search" "$(grep -a -o 'Found [0-9]* in [0-9,]*' "$work/page" | tr -d ,)" "Found 1 in $(cli count '')"
say "search through all keys: $total ms in $steps steps, the slowest $slowest ms"

elections=$(($(term) - first_term))
say "peak memory of kv-cli ui: $(awk '/^VmHWM/ {printf "%d", $2 / 1024}' "/proc/$ui/status") MiB resident"
say "loads that took a second or more: $slow; elections: $elections"
[ $slow = 0 ] && [ $elections = 0 ]
