#!/bin/sh
# Tables of the runs of bench/compare.sh, from their raw lines:
# `bench/report.sh bench/results/NAME`. Writes *.md beside them, and prints the tables.
set -eu
case ${1:-} in -h | --help) sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0 ;; esac
self=$0
if [ -L "$self" ]; then self=$(readlink -f "$self"); fi
case $self in */*) here=${self%/*} ;; *) here=. ;; esac
home=$(CDPATH='' cd "$here/.." && pwd)
. "$home/bin/find-java.sh"
find_java
find_jar bench
exec "$java" -cp "$jar" raftkv.bench.report.Summary "$@"
