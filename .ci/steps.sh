# The functions that jobs.mk and the scripts in this directory share. Sourced, not run.
# shellcheck shell=bash disable=SC2034,SC2154 # shares variables with its callers

jobs=$PWD/target/jobs
# A line for each run of a job: the tree, the name, the outcome, and the wall and CPU time in seconds.
results=$jobs/results

die() {
  echo "$0: $*" >&2
  exit 1
}

# --- jobs

# Prints the hash of the working tree, which is that of HEAD's tree unless there are changes.
tree_hash() (
  cp "$(git rev-parse --git-path index)" "$jobs/index"
  export GIT_INDEX_FILE=$jobs/index
  git add --all && git write-tree
)

begin_jobs() {
  from_debian make=make
  mkdir -p "$jobs"
  touch "$results"
  CI_TREE=$(tree_hash)
  export CI_TREE
  earlier_results=$(wc -l <"$results")
  wanted=
  echo "tree $CI_TREE; each job writes to $jobs/JOB.log"
  trap summarize EXIT
  trap 'exit 130' INT TERM HUP
}

# list_jobs KIND_PATTERN MAKE_ARGUMENT...: prints the jobs that Make would run. With echo as its shell, it runs none.
list_jobs() {
  # shellcheck disable=SC2016 # Make expands it
  make -f .ci/jobs.mk SHELL=echo '.SHELLFLAGS=job: $@ $(kind)' "${@:2}" | awk -v kind="$1" '$1 == "job:" && $3 ~ kind {print $2}'
}

run_jobs() {
  wanted+=" $(list_jobs . "$@" | xargs)"
  make -f .ci/jobs.mk --keep-going --jobs --output-sync "$@"
}

# Prints a line for every job that was asked for, also if it passed in an earlier run or has not run.
summarize() {
  local status=$? table
  table=$(awk -v wanted="$wanted" -v tree="$CI_TREE" -v from="$earlier_results" -v resume="$CI_RESUME" '
    function row(name, outcome, wall, cpu) { return sprintf("%-28s %-8s %7s %7s", name, outcome, wall, cpu) }
    NR > from { rows[$2] = row($2, $1 == tree || $3 != "passed" ? $3 : "EDITED", $4, $5) }
    NR <= from && resume == "yes" && $1 == tree { rows[$2] = row($2, $3, $4, $5) "  in an earlier run" }
    END {
      print row("job", "outcome", "wall, s", "CPU, s")
      count = split(wanted, names)
      for (i = 1; i <= count; i++) if (!seen[names[i]]++) print names[i] in rows ? rows[names[i]] : row(names[i], "not run")
    }' "$results")
  printf '\n%s\n' "$table"
  if [[ $table = *EDITED* ]]; then
    echo "The tree changed while jobs ran, so their results do not count for a release. These files differ now:"
    git diff-tree -r --name-only "$CI_TREE" "$(tree_hash)"
    [ "$CI_RESUME" = no ] || status=1
  fi
  if [ $status = 0 ]; then echo "== all green after $SECONDS s"; else echo "== FAILED after $SECONDS s"; fi
  exit $status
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
    chromium=chromium rclone=rclone ip=iproute2 openssl=openssl curl=curl script=bsdutils npm=npm jq=jq ps=procps \
    /usr/bin/time=time luajit=luajit /usr/share/lua/5.1/cjson=lua-cjson
  bench/peers.sh etcd etcdctl
  from_conda target/consul consul
  from_conda target/compose docker-compose
}

install_cloud_compiler() { from_debian gcc=gcc /usr/include/openssl/ssl.h=libssl-dev; }

# Some checks pass the JDK on to a user or a machine without this PATH.
export_java_home() {
  JAVA_HOME=${JAVA_HOME:-$(dirname "$(dirname "$(readlink -f "$(command -v javac)")")")}
  export JAVA_HOME
}

with_postgres() { PATH=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1):$PATH "$@"; }

with_docker() {
  from_conda target/grpcurl grpcurl
  PATH=$PWD/target/grpcurl/bin:$PATH .ci/docker "$@"
}

# --- builds and tests

# The linters of everything but Java.
lint_other_languages() {
  local buf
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

# It has a build directory of its own. It runs long enough for the C2 compiler, which .mvn/jvm.config turns off.
lint_java() {
  MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=4 -XX:FreqInlineSize=50 -XX:InlineSmallCode=500" \
    mvn -B -Plint -DskipTests verify
}

# Runs a command whose Maven calls reuse the generated code, the product's classes and the runnable jars.
without_compiling() { MAVEN_OPTS="${MAVEN_OPTS:-} -Dprotobuf.skip=true -Dmaven.main.skip=true -Dmaven.shade.skip=true" "$@"; }

# They also reuse the class archives.
without_rebuild() { MAVEN_OPTS="${MAVEN_OPTS:-} -Dexec.skip=true" without_compiling "$@"; }

# Runs a command whose nodes stop before the optimizing compiler would pay off.
with_short_lived_nodes() { KV_JAVA_OPTS=-XX:TieredStopAtLevel=1 "$@"; }

# Runs a command that runs JUnit tests. A test that lacks a program aborts itself, and here that is a failure.
without_skips() {
  rm -rf ./*/target/{surefire,failsafe}-reports
  # The next job would delete the reports.
  trap 'tar -czf "$jobs/$name-reports.tar.gz" ./*/target/*-reports || true' EXIT
  "$@"
  if grep -r --include='TEST-*.xml' '<skipped type=' ./*/target/*-reports; then die "these tests were skipped"; fi
  grep -rq --include='TEST-*.xml' '<testcase ' ./*/target/*-reports || die "no test ran"
}

# Goes on after a module has failed, so that it hides no failure of those that depend on it.
verify_all_modules() {
  mvn -B --fail-never verify "$@" | tee "$scratch/maven.log"
  grep -q '^\[INFO\] BUILD SUCCESS' "$scratch/maven.log"
}

long_tests() { without_skips without_rebuild verify_all_modules -Plong "$@"; }

# Many of these wait, so two modules run at a time.
long_unit_tests() { long_tests -T 2 -DskipITs "$@"; }

long_process_tests() {
  long_tests -Dtest=NoUnitTests -Dsurefire.failIfNoSpecifiedTests=false -Dmaven.test.redirectTestOutputToFile=true "$@"
}

process_test() { without_skips without_rebuild e2e/run "$@"; }

upgrade() { without_rebuild e2e/upgrade "$@"; }

build_packages() {
  from_debian groff=groff-base
  mvn -B -q -Pdist -Dmaven.test.skip -pl dist -am package
}

# Prints the release's directory. It gets no class archives, because making them starts nodes.
build_release() { MAVEN_OPTS="${MAVEN_OPTS:-} -Dexec.skip=true" e2e/build-release "$1"; }

# compare_with TREE: compares the tarballs.
compare_with() {
  (cd "$1" && build_packages)
  bench/run compare "released=$1"
}
