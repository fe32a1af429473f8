#!/bin/sh
# Membership changes under load, in a few minutes: `demo/members.sh [--tls]`. One node grows to three and then
# to five. A node is killed and replaced, and the leader is removed. At the end, three nodes are left, and none
# of them is one of the first three.
# Meanwhile kv-client and jetcd, a client of etcd, write, watch and hold locks. Prints each step and a report.
# The exit code is not zero if the history is not linearizable, a write was lost or applied twice, a watch missed
# a change, or a lock was lost.
set -eu
self=$(readlink -f "$0")
cd "${self%/*}/.."
case $* in
  '') test=membersChangeUnderLoad ;;
  --tls) test=membersChangeUnderLoadWithTls ;;
  *) echo "usage: demo/members.sh [--tls]" >&2; exit 2 ;;
esac
exec mvn -B -Plong verify -pl e2e -am -Dtest=NoUnitTests -Dsurefire.failIfNoSpecifiedTests=false \
  -Dit.test="MembersRunIT#$test" -Dfailsafe.failIfNoSpecifiedTests=false -Dexhaustive=true -Dcheckstyle.skip
