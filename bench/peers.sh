#!/usr/bin/env bash
# Gets etcd's programs for benchmarks and tests, and prints their versions. Nothing is installed: they are put in
# bench/target/peers, and found there the next time.
#
#   bench/peers.sh [NAME...]        etcd (the default), etcdctl, go-client
#
#   ETCD_BIN, ETCDCTL_BIN   binaries of etcd to take; otherwise the newest of Debian's suites is unpacked
#              (apt-get, dpkg-deb), or elsewhere the newest that apt offers, whatever its priority
#
# go-client is bench/cloud/*.go, which is checked and built with the Go and the etcd library of Debian's newest suite.
set -euo pipefail

home=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
peers_home=$home/bench/target/peers

usage() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "$0"; }

die() {
  echo "peers.sh: $*" >&2
  exit 1
}

# binary PROGRAM VARIABLE: prints what the variable names, or else where the program is unpacked.
binary() { echo "${!2:-$peers_home/etcd/usr/bin/$1}"; }

# Sets apt_options. On Debian they point apt at lists of our own, of all of Debian's suites and not of the
# machine's alone, whose settings stay as they are. Elsewhere there are none: what apt offers is taken.
find_suites() {
  local archive suite lists=$peers_home/apt keys=/usr/share/keyrings/debian-archive-keyring.gpg
  apt_options=()
  archive=$(apt-get indextargets --format '$(ORIGIN) $(REPO_URI)' 'Created-By: Packages' | sed -n 's/^Debian //p' | sed -n 1p)
  if [ -z "$archive" ] || [ ! -e $keys ]; then return; fi
  mkdir -p "$lists/state/partial" "$lists/cache/archives/partial"
  for suite in stable testing unstable; do
    echo "deb [signed-by=$keys] $archive $suite main"
  done >"$lists/sources.list"
  apt_options=(-o "Dir::Etc::sourcelist=$lists/sources.list" -o Dir::Etc::sourceparts=-
    -o "Dir::State::lists=$lists/state" -o "Dir::Cache=$lists/cache")
  apt-get -q "${apt_options[@]}" update >&2 || die "apt-get update failed"
}

# get_etcd PROGRAM PACKAGE VARIABLE: unpacks a program of etcd, unless VARIABLE names one.
get_etcd() {
  local version
  if [ -n "${!3:-}" ] || [ -x "$(binary "$1" "$3")" ]; then return; fi
  command -v apt-get >/dev/null && command -v dpkg-deb >/dev/null ||
    die "no $1: name one by $3 (here is no apt-get and dpkg-deb to get it with)"
  find_suites
  # The newest first: madison goes by suites.
  version=$(apt-cache "${apt_options[@]}" madison "$2" | awk -F'|' '{gsub(/ /, "", $2); print $2}' | sort -rV | sed -n 1p)
  [ -n "$version" ] || die "apt knows no $2: run 'apt-get update', or name a binary by $3"
  mkdir -p "$peers_home/etcd"
  (cd "$peers_home" && apt-get -q "${apt_options[@]}" download "$2=$version" >&2) ||
    die "$2 $version was not downloaded"
  dpkg-deb -x "$peers_home/$2"_*.deb "$peers_home/etcd"
  rm -rf "$peers_home/$2"_*.deb "$peers_home/apt"
}

# Unpacks Go, and the sources of etcd's client with all that they import.
get_go() {
  local packages package
  find_suites
  # With an empty status, apt also lists what this machine has installed.
  packages=$(apt-get "${apt_options[@]}" -o Dir::State::status=/dev/null -s --no-install-recommends \
    install golang-go golang-etcd-server-dev | awk '$1 == "Inst" && $2 ~ /^golang-/ {print $2}')
  mkdir -p "$peers_home/apt/go"
  # shellcheck disable=SC2086 # a list
  (cd "$peers_home/apt/go" && apt-get -qq "${apt_options[@]}" download $packages >&2) || die "Go was not downloaded"
  for package in "$peers_home"/apt/go/*.deb; do dpkg-deb -x "$package" "$peers_home/apt/go/root"; done
  mv "$peers_home/apt/go/root" "$peers_home/go"
  rm -rf "$peers_home/apt"
}

build_go_client() (
  [ -d "$peers_home/go" ] || get_go
  export GOROOT=$peers_home/go/usr/lib/go GOPATH=$peers_home/go/usr/share/gocode GOCACHE=$peers_home/go/cache
  export GO111MODULE=off GOPROXY=off GOTOOLCHAIN=local CGO_ENABLED=0 PATH=$GOROOT/bin:$PATH
  # Imports with /v3 resolve only in a directory of GOPATH that has a go.mod.
  mkdir -p "$GOPATH/src/clients"
  cd "$GOPATH/src/clients"
  echo 'module clients' >go.mod
  cp "$home"/bench/cloud/*.go .
  for source in *.go; do gofmt "$source" | diff "$source" - >&2; done
  go vet
  go build -o "$peers_home/go-client"
)

version_of() {
  case $1 in
    etcd) "$(binary etcd ETCD_BIN)" --version | sed -n 's/^etcd Version: //p' ;;
    etcdctl) "$(binary etcdctl ETCDCTL_BIN)" version | sed -n 's/^etcdctl version: //p' ;;
    go-client) "$peers_home/go-client" version ;;
  esac
}

case ${1:-} in -h | --help) usage; exit 0 ;; esac
if [ $# -eq 0 ]; then set -- etcd; fi
for peer; do
  case $peer in
    etcd) get_etcd etcd etcd-server ETCD_BIN ;;
    etcdctl) get_etcd etcdctl etcd-client ETCDCTL_BIN ;;
    go-client) build_go_client ;;
    *) die "no such peer: $peer; see --help" ;;
  esac
  echo "$peer $(version_of "$peer")"
done
