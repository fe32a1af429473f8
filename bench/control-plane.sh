#!/bin/sh
# Runs the workload of a Kubernetes control plane on this system and on etcd. --help lists options and phases.
set -eu
home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
. "$home/bin/find-java.sh"

find_java
find_jar bench
set -- -cp "$jar" raftkv.bench.controlplane.ControlPlaneMain --home "$home" "$@"
if [ "$java_major" -ge 24 ]; then
  set -- --sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED "$@"
fi
# The client runs without the optimizing compiler, whose threads would compete with the first system's servers.
netty=-Dio.grpc.netty.shaded.io.netty
# shellcheck disable=SC2086 # several options in one variable
exec "$java" -Xms256m -Xmx3g -Xmn64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
  $netty.leakDetection.level=disabled $netty.buffer.checkBounds=false $netty.buffer.checkAccessible=false \
  ${BENCH_JAVA_OPTS:-} "$@"
