#!/usr/bin/env bash
# Measures how long there is no leader after one has crashed, by the election timeout, as in Figure 16 of the Raft paper.
# Five production cores run over virtual time, with the paper's 15 ms for a round of messages. They elect first by
# timeouts alone and without pre-votes, as in the paper, and then as raft-kv does.
#
#   bench/run elections [--trials N] [--out DIR]
#
#   --trials  of each setting (default 1000, which takes about a minute)
#   --out     where elections.jsonl and two plots go (default bench/target)
#
# demo/failover.sh times one election on real processes.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
. "$home/bin/find-java.sh"
trials=1000
out=$home/bench/target

while [ $# -gt 0 ]; do
  case $1 in
    --trials) trials=${2:?}; shift ;;
    --out) out=${2:?}; shift ;;
    -h | --help) sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0 ;;
    *) die "unknown option '$1'; see --help" ;;
  esac
  shift
done

find_java
classes=
for module in raft kv-node kv-server kv-client simulation; do
  if [ ! -d "$home/$module/target/classes/raftkv" ]; then
    command -v mvn >/dev/null || die "not built yet, and no mvn found to build it"
    echo "building (once, about a minute)" >&2
    (cd "$home" && mvn -B -q -DskipTests package)
  fi
  classes=$classes$home/$module/target/classes:
done
begun=$SECONDS
"$java" -Xmx512m -XX:+UseSerialGC -XX:-UsePerfData -cp "$classes$home/kv-server/target/kv-server.jar" \
  raftkv.simulation.election.ElectionFigure "$trials" "$out"
echo
echo "took $((SECONDS - begun)) s; $out/elections.jsonl, elections-randomness.svg, elections-timeout.svg"
