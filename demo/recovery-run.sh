#!/bin/sh
# The recovery run: `demo/recovery-run.sh [MINUTES]`, by default 30 minutes. Three nodes on small ext4 disks
# cycle through filling, deleting, damage and restarts, and are repaired only as docs/recovery.md says. After
# each cycle, every acknowledged write must be there, and disk use, files and descriptors must be back at their
# baseline. Needs root and loop devices.
set -eu
self=$(readlink -f "$0")
cd "${self%/*}/.."
minutes=${1:-30}
case $minutes in
  *[!0-9]* | '') echo "recovery-run.sh: '$minutes' is not a number of minutes" >&2; exit 2 ;;
esac
[ "$(id -u)" = 0 ] || { echo "recovery-run.sh: mounting the disks needs root" >&2; exit 3; }
exec mvn -B verify -pl e2e -am -Dtest=NoUnitTests -Dsurefire.failIfNoSpecifiedTests=false \
  -Dit.test=RecoveryRun -Dfailsafe.failIfNoSpecifiedTests=false -Drun.minutes="$minutes"
