#!/bin/sh
# Floods a nearly full store with the requests that take the most heap. --help lists the options.
set -eu
home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
. "$home/bin/find-java.sh"

find_java
find_jar bench
set -- -cp "$jar" raftkv.bench.flood.FloodMain --home "$home" "$@"
if [ "$java_major" -ge 24 ]; then
  set -- --sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED "$@"
fi
# shellcheck disable=SC2086 # several options in one variable
exec "$java" -Xms256m -Xmx2g -XX:+UseSerialGC -XX:-UsePerfData \
  -Dio.grpc.netty.shaded.io.netty.leakDetection.level=disabled ${BENCH_JAVA_OPTS:-} "$@"
