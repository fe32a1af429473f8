#!/bin/sh
# The long wipe run: `demo/wipe-run.sh [TIMES]`, by default 20 times. Eight clients write and read while one
# node after the other is killed, loses its data directory, and is started again. Each node has to become a
# member again before the next one loses its disk. At the end, every answer is checked. Then two of three
# nodes lose their disks, and no node may serve. The exit code is not zero if any check fails.
set -eu
self=$(readlink -f "$0")
cd "${self%/*}/.."
times=${1:-20}
case $times in
  *[!0-9]* | '') echo "wipe-run.sh: '$times' is not a number of times" >&2; exit 2 ;;
esac
exec mvn -B -Plong verify -pl e2e -am -Dtest=NoUnitTests -Dsurefire.failIfNoSpecifiedTests=false \
  -Dit.test=WipeRunIT -Dfailsafe.failIfNoSpecifiedTests=false -Dwipes="$times"
