# Sourced by .ci/run, .ci/release and .ci/lint, not run. A step either passes or ends the script: nothing is skipped.
# shellcheck shell=bash disable=SC2034 # shares variables with its callers

step_name=
background=()
logs=$(mktemp -d)
trap finish EXIT
trap 'exit 130' INT TERM HUP PIPE

die() {
  echo "$0: $*" >&2
  exit 1
}

# --- steps

minutes() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }

# Prints how long the current step took, if there is one. `grep '^-- '` on a log lists all times. Maven's output ends in
# the middle of a line.
end_step() {
  [ -z "$step_name" ] || printf '\n-- %s %s\n' "$(minutes $((SECONDS - step_started)))" "$step_name"
  step_name=
}

step() {
  end_step
  step_name=$*
  step_started=$SECONDS
  printf '\n== %s\n' "$step_name"
}

finish() {
  local status=$? failed=$step_name
  [ ${#background[@]} = 0 ] || kill "${background[@]}" 2>/dev/null || true
  rm -rf "$logs"
  end_step
  echo "-- $(minutes $SECONDS) in all"
  if [ $status = 0 ]; then echo "== all green"; else echo "== FAILED with code $status: $failed"; fi
  exit $status
}

# in_background COMMAND...: runs it with the CPU time that the other steps leave unused. Its process id is then in $!.
in_background() {
  (exec nice -n 19 "$@" >"$logs/$BASHPID" 2>&1 </dev/null) &
  background[$!]=$!
}

# await_background PID: prints the command's output, and fails if it failed.
await_background() {
  local status=0
  wait "$1" || status=$?
  unset "background[$1]"
  cat "$logs/$1"
  return $status
}

# --- programs

# from_debian PROGRAM=PACKAGE[,PACKAGE]...: installs the packages of each program that is not on the PATH. A
# library is named by the full path of one of its files.
from_debian() {
  local entry packages=
  for entry; do
    command -v "${entry%=*}" >/dev/null || [[ $entry = /* && -e ${entry%=*} ]] || packages="$packages ${entry#*=}"
  done
  [ -n "$packages" ] || return 0
  packages=${packages//,/ }
  [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null || die "install these packages:$packages"
  apt-get -q update >/dev/null
  # shellcheck disable=SC2086 # a list
  DEBIAN_FRONTEND=noninteractive apt-get -q -y --no-install-recommends install $packages >/dev/null
}

# from_conda DIRECTORY PACKAGE: installs a package of conda-forge there, once.
from_conda() {
  [ ! -d "$1/bin" ] || return 0
  command -v micromamba >/dev/null || die "install micromamba, which gets $2"
  micromamba create -q -y -p "$PWD/$1" --override-channels -c conda-forge "$2" >/dev/null
}

# What the tests with the tag `long` need.
install_test_programs() {
  [ "$(id -u)" = 0 ] || die "needs root, to mount file systems and to create network namespaces"
  from_debian mkfs.ext4=e2fsprogs mkfs.btrfs=btrfs-progs mkfs.xfs=xfsprogs promtool=prometheus busybox=busybox-static \
    chromium=chromium rclone=rclone ip=iproute2 openssl=openssl curl=curl script=bsdutils npm=npm jq=jq ps=procps
  bench/peers.sh etcd etcdctl
  from_conda target/consul consul
  from_conda target/compose docker-compose
}

install_cloud_compiler() { from_debian gcc=gcc /usr/include/openssl/ssl.h=libssl-dev; }

# The packages ship Java 25, so nodes are tested on it. JAVA25_HOME names a JDK that is not in /usr/lib/jvm.
find_java25() {
  java25=${JAVA25_HOME:-$(find /usr/lib/jvm -maxdepth 1 -name '*-25-*' | sed -n 1p)}
  [ -x "$java25/bin/javac" ] || die "install a JDK 25, or set JAVA25_HOME"
}

# --- builds and tests

# The linters of everything but Java. Sets buf to the path of that program.
lint_other_languages() {
  install_cloud_compiler
  from_debian shellcheck=shellcheck cppcheck=cppcheck npm=npm
  from_conda target/actionlint actionlint
  buf=$(.ci/install-buf)
  e2e/languages --tools
  .ci/shellcheck
  target/actionlint/bin/actionlint
  "$buf" lint
  bench/cloud/lint
}

# Runs a command whose Maven calls reuse the generated code, the runnable jars and their class archives.
without_rebuild() {
  MAVEN_OPTS="${MAVEN_OPTS:-} -Dprotobuf.skip=true -Dmaven.main.skip=true -Dmaven.shade.skip=true -Dexec.skip=true" "$@"
}

# Runs a command whose nodes stop before the optimizing compiler would pay off.
with_short_lived_nodes() { KV_JAVA_OPTS=-XX:TieredStopAtLevel=1 "$@"; }

# Runs a command that runs JUnit tests. A test that lacks a program aborts itself, and here that is a failure.
without_skips() {
  rm -rf ./*/target/{surefire,failsafe}-reports
  "$@"
  if grep -r --include='TEST-*.xml' '<skipped type=' ./*/target/*-reports; then die "these tests were skipped"; fi
  grep -rq --include='TEST-*.xml' '<testcase ' ./*/target/*-reports || die "no test ran"
}

build_packages() { JAVA_HOME=$java25 mvn -B -q -Pdist -Dmaven.test.skip -pl dist -am package; }

newest_release() { sed -n '$p' config/releases.txt; }
