#!/bin/sh
# A rolling upgrade under load.
#
#   demo/upgrade-run.sh [--tls | --full | --advertise] [REVISION...]
#
# Builds an earlier release and starts three nodes of it. Then replaces them one by one by the current version
# while eight clients write and read. If the release has leases, watches and transactions, a ninth client uses
# them. At the end, every answer is checked. If the release has an archiver, that runs throughout and is upgraded
# after the nodes; a restore of its archive must equal the cluster.
# Some values have several KiB, and one node is rolled back before the level is raised. After the upgrade, the
# cluster grows to five nodes. If the level has not changed, a node is then rolled back once more.
# Without a revision, each release in config/releases.txt gets a run; with --tls, only the first.
# The exit code is not zero if a write was lost or applied twice, a read was stale, or a replica differs.
# With --tls, the cluster moves to TLS with the same restarts.
# With --advertise, the founders advertise addresses for clients only, which other nodes cannot reach. After
# growing, the cluster also loses a disk. The default revision is release 1.0.0, which defined the option that way.
# With --full, the release first fills its store and takes a backup; 5% of the keys are then deleted, so that the
# clients can write. Every key is checked in the upgraded cluster and in a restore of that backup. The first
# release has neither a limit nor backups: it gets 100 MB, and a node's directory is copied. From release 1.1.0 on,
# the store gets a quota of 100 MiB.
# KV_HEAP sets the nodes' heap: by default 192m, or 512m with --full, because release 1.0.0 cannot restart
# with a full heap of 192m.
set -eu
self=$(readlink -f "$0")
cd "${self%/*}/.."
run=UpgradeRun
full=false
advertise=false
revisions=$(cat config/releases.txt)
if [ "${1:-}" = --tls ]; then
  run=TlsUpgradeRun
  revisions=$(sed -n 1p config/releases.txt)
  shift
elif [ "${1:-}" = --full ]; then
  full=true
  export KV_HEAP="${KV_HEAP:-512m}"
  shift
elif [ "${1:-}" = --advertise ]; then
  advertise=true
  revisions=5349f795
  shift
fi
if [ $run = TlsUpgradeRun ] && [ $# -gt 1 ]; then
  echo "upgrade-run.sh: --tls takes one revision" >&2
  exit 2
fi
released=
# shellcheck disable=SC2048 # each is one word
for revision in ${*:-$revisions}; do
  released=${released:+$released:}$(demo/build-release.sh "$revision")
done
exec mvn -B verify -pl e2e -am -Dtest=NoUnitTests -Dsurefire.failIfNoSpecifiedTests=false \
  -Dit.test=$run -Dfailsafe.failIfNoSpecifiedTests=false -Dfull=$full -Dadvertise=$advertise \
  -Dreleased="$released"
