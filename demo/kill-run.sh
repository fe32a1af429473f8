#!/bin/sh
# The long kill run: `demo/kill-run.sh [KILLS]`, by default with 50 kills. Eight clients write and read while
# leaders are killed, nodes are paused, and all nodes are restarted at once. At the end, every answer is
# checked. Prints a report. The exit code is not zero if a write was lost or applied twice, or a read was
# stale.
set -eu
self=$(readlink -f "$0")
cd "${self%/*}/.."
kills=${1:-50}
case $kills in
  *[!0-9]* | '') echo "kill-run.sh: '$kills' is not a number of kills" >&2; exit 2 ;;
esac
exec mvn -B -Plong verify -pl e2e -am -Dtest=NoUnitTests -Dsurefire.failIfNoSpecifiedTests=false \
  -Dit.test=KillRunIT -Dfailsafe.failIfNoSpecifiedTests=false -Dkills="$kills"
