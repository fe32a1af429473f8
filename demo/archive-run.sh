#!/bin/sh
# The long archive run: `demo/archive-run.sh [ROUNDS [SEED]]`, by default 10 rounds with a random seed. Clients write
# with users, leases and large values. Each round kills the leader and the archiver, while rclone keeps copying the
# archive. The copy is restored to two random indexes of each round, and compared with what the live cluster returned
# for them. Finally all nodes are killed, and the archive may lack only the last two seconds of acknowledged writes.
# Without rclone on the PATH, the files are copied with Java. The exit code is not zero if any check fails.
set -eu
self=$(readlink -f "$0")
cd "${self%/*}/.."
rounds=${1:-10}
seed=${2:-$(date +%s)}
case $rounds$seed in
  *[!0-9]* | 0*) echo "usage: archive-run.sh [ROUNDS [SEED]]" >&2; exit 2 ;;
esac
exec mvn -B -Plong verify -pl e2e -am -Dtest=NoUnitTests -Dsurefire.failIfNoSpecifiedTests=false \
  -Dit.test=ArchiveRunIT -Dfailsafe.failIfNoSpecifiedTests=false -Dmaven.test.redirectTestOutputToFile=false \
  -Drounds="$rounds" -Drandom.seed="$seed"
