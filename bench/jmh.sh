#!/bin/sh
# Measures with JMH what it costs to count a request for kv-cli top and the slow-request log. Arguments go to
# JMH, such as `bench/jmh.sh -prof gc`.
# Builds what is not built, with the profile `jmh`, which no other build needs.
set -eu
self=$0
if [ -L "$self" ]; then self=$(readlink -f "$self"); fi
case $self in */*) here=${self%/*} ;; *) here=. ;; esac
home=$(CDPATH='' cd "$here/.." && pwd)
case ${1:-} in --help) sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; exit 0 ;; esac
. "$home/bin/find-java.sh"

find_java
jar=$home/bench/jmh/target/bench-jmh.jar
if [ ! -r "$jar" ]; then
  command -v mvn >/dev/null || die "not built yet, and no mvn found to build it"
  echo "building (once, about a minute)" >&2
  (cd "$home" && mvn -B -q -Pjmh -DskipTests -pl bench/jmh -am package)
fi
exec "$java" -jar "$jar" -foe true -jvmArgs "-Xms2g -Xmx2g -XX:+UseG1GC" -f 1 -wi 8 -w 1 -i 8 -r 1 "$@"
