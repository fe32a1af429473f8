#!/bin/sh
# Builds an earlier release below target/released, unless it is already there, and prints its directory:
# `demo/build-release.sh REVISION`. The upgrade runs and the compatibility checks share these builds.
set -eu
self=$(readlink -f "$0")
cd "${self%/*}/.."
revision=${1:?usage: demo/build-release.sh REVISION}
commit=$(git rev-parse --verify --quiet "$revision^{commit}") || {
  echo "build-release.sh: there is no revision '$revision' here; a shallow clone lacks it: git fetch --unshallow" >&2
  exit 2
}
released=$PWD/target/released/$commit
if [ ! -r "$released/built" ]; then
  rm -rf "$released"
  mkdir -p "$released"
  git archive "$commit" | tar -x -C "$released"
  echo "building $revision" >&2
  # Older revisions cannot be packaged without compiling their tests.
  if grep -q maven.test.skip "$released/kv-cli/pom.xml"; then skip=-Dmaven.test.skip; else skip=-DskipTests; fi
  modules=kv-server,kv-cli
  for library in kv-testing kv-spring-boot-starter; do
    if [ -d "$released/$library" ]; then modules=$modules,$library; fi
  done
  (cd "$released" && mvn -B -q "$skip" -pl $modules -am package) >&2
  touch "$released/built"
fi
echo "$released"
