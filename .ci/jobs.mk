# Every check of the gate (.ci/run) and of a release (.ci/release). A target with a recipe is a job, which .ci/job runs
# with the functions of steps.sh. All jobs use one build. A job's kind says what may run at the same time:
#
#   serial   The default. One at a time, because they run Maven in this tree, install programs or start many nodes.
#   setup    The same, but it also runs if it has passed before.
#   spare    It needs only CPU time, and takes what the others leave.
#   alone    It measures time or rebuilds the tree, so no other job runs.

kind = serial
SHELL = .ci/job
.SHELLFLAGS = $@ $(kind)
MAKEFLAGS += --always-make --no-builtin-rules --silent
.ONESHELL:

newest := $(strip $(file <config/releases.txt))

# --- The build

compile build build-packages: private kind = setup
compile: ; mvn -B -q -DskipTests -Dexec.skip -Pclients package
build: compile; bin/make-archives --if-missing
build-packages: build; without_compiling build_packages

test-programs patroni-programs lab-programs cloud-programs: private kind = setup
test-programs: ; install_test_programs
patroni-programs: ; from_debian patroni=patroni,python3-etcd,python3-idna pg_lsclusters=postgresql haproxy=haproxy faketime=faketime
lab-programs: ; from_debian mmdebstrap=mmdebstrap ssh-keygen=openssh-client ip=iproute2 python3=python3
cloud-programs: test-programs
	install_cloud_compiler
	from_debian python3=python3 haproxy=haproxy dnsmasq=dnsmasq-base
	bench/peers.sh go-client

newest-release: private kind = spare
newest-release: ; build_release $(newest)

built = build test-programs

# --- The gate. Its first part also builds the tree.

gate-first: default-tests lint-scripts alerts
default-tests: test-programs; without_skips mvn -B -T 2 verify
lint-scripts: ; lint_other_languages
alerts: test-programs; promtool test rules monitoring/alerts_test.yml

gate-rest: lint-java simulator packages languages readme-calls failover partition api upgrade fuzz raft-page long-tests process-tests
lint-java: private kind = spare
lint-java: ; lint_java
simulator: build; .ci/seeds --simulator
packages languages: build-packages test-programs; e2e/$@
readme-calls: $(built); e2e/readme-calls "$$(.ci/install-buf)"
failover partition: $(built); with_short_lived_nodes demo/$@.sh
api: build newest-release; e2e/compatibility $(newest)
upgrade: $(built) newest-release; upgrade $(newest)
fuzz: build; .ci/seeds --fuzz
raft-page: build; simulation/plant raft-vote-for-shorter-log; bench/run elections --trials 10 --out "$$scratch/elections"
long-tests: $(built); long_unit_tests
process-tests: $(built); long_process_tests

# --- The stages of a release. `.ci/release --help` prints the lines with two hashes.

## bugs        the simulator or a named test catches every planted bug
## seeds       500 seeds of the simulator
bugs: common-bugs rare-bugs
common-bugs seeds: private kind = spare
common-bugs: build; simulation/plant --jobs "$$(nproc)"
rare-bugs: build
	without_skips without_rebuild mvn -B -pl simulation -am test -Dtest=RareBugsRun -Dsurefire.failIfNoSpecifiedTests=false
seeds: build; .ci/seeds --release

## tests       the tests with the tag `release`
tests: release-unit-tests release-process-tests
release-%-tests: $(built); long_$*_tests -Dtest.groups=release -Dtest.excluded.groups= -Dexhaustive=true

## exhaustive  the other long tests that have more repetitions, with all of them
exhaustive: $(built); exhaustive_tests

## endurance   kills, lost disks, archives and full disks, for minutes each
endurance: kill-run lock-run wipe-run archive-run libraries-run recovery-run
kill-run: $(built); process_test KillRunIT -Dkills=50
lock-run: $(built); process_test LockCommandIT -Dkills=50
wipe-run: $(built); process_test WipeRunIT -Dwipes=20
archive-run: $(built); process_test ArchiveRunIT -Drounds=10
libraries-run: $(built); process_test ClientsRunIT -Drun.seconds=300 -Dlock.seconds=4
recovery-run: $(built); process_test RecoveryRun -Drun.minutes=10

## deletion    every way of deleting frees a full disk
deletion: deletion-4096 deletion-1024
deletion-%: $(built); process_test DeletionRun -Drun.megabytes=$*

## large       imports, restores and exports of gigabytes, and off-site copies that are days old
large: large-import large-restore old-restore old-copy
large-import large-restore: $(built); e2e/$@
old-restore: $(built); e2e/large-restore --days 10
old-copy: $(built); e2e/archive-copy --days 10

## port        other suites, and Kubernetes with 500 MB, through --client-port
port: port-suites port-kubernetes
port-suites: $(built); without_skips without_rebuild e2e/client-port
port-kubernetes: $(built); demo/kubernetes.sh --megabytes 500 --heap 512m

## cloud       no elections or failures on thin links, slow disks and small containers; needs an idle machine
cloud: $(addprefix cloud-,thin lossy replica slow stall starved memory upgrade)
cloud-%: private kind = alone
cloud-%: build cloud-programs; bench/run $*
cloud-upgrade: build cloud-programs newest-release; bench/run upgrade "released=$$(build_release $(newest))"

## heap        no node runs out of memory in a store that is 90% full; needs an idle machine
heap: private kind = alone
heap: build cloud-programs; bench/run heap

## clients     what kv-client, etcd's Go client and jetcd notice when a node fails, lags or stops; needs an idle machine
clients: $(addprefix clients-,faults slow-node stops streams surroundings)
clients-%: private kind = alone
clients-%: build cloud-programs; bench/run $* --rounds 1
clients-surroundings: build cloud-programs; bench/run surroundings --rounds 2

## compare     speed, starts, overload and faults are no worse than in the newest release; needs an idle machine
compare: private kind = alone
compare: build-packages cloud-programs newest-release; compare_with "$$(build_release $(newest))"

## releases    rolling upgrades from the newest release, with a full store and with a move to TLS
releases: upgrade-full upgrade-tls
upgrade-full upgrade-tls: upgrade-%: $(built) newest-release; upgrade --$* $(newest)

## programs    etcd, Kubernetes, Patroni, nginx, S3, the Helm chart and every supported Spring Boot
scripts = s3 s3-outage s3-refusals s3-manual s3-history helm
programs: $(scripts) differential control-plane patroni nginx s3-from-etcd s3-weeks-minio s3-weeks-seaweedfs spring-demo spring-versions
$(scripts): $(built); e2e/$@
differential: $(built); e2e/differential --programs 1000
control-plane: $(built); demo/kubernetes.sh --megabytes 100
patroni: $(built) patroni-programs; with_postgres demo/patroni.sh --from-etcd --kills 3
nginx: $(built); from_debian nginx=nginx; process_test NginxRun
s3-from-etcd: $(built); e2e/s3 --from-etcd
s3-weeks-%: $(built); e2e/s3-weeks $*
spring-demo: $(built); demo/spring.sh
spring-versions: $(built); without_rebuild e2e/spring/check --all

## year        a cluster and its clients age by a year
year: $(built) patroni-programs; with_postgres process_test YearRun

## newcomer    the default tests as an ordinary user, in awkward surroundings
newcomer: ; from_debian localedef=libc-bin locale-gen=locales; e2e/newcomer "$$CI_TREE"

## windows     the default tests and a cluster on a Windows JDK, under Wine
windows: private kind = alone
windows: build; trap 'bin/make-archives --if-missing' EXIT; e2e/windows

## docker      the quick start, from a clone with CRLF
docker: quick-start quick-start-tls docker-failover
quick-start: $(built)
	git diff --quiet HEAD || die "commit your changes first, because this job checks a clone"
	git clone -q --config core.autocrlf=true . "$$scratch/clone"
	with_docker "$$scratch/clone/e2e/quick-start"
quick-start-tls: $(built); with_docker e2e/quick-start --tls
docker-failover: $(built); with_docker demo/failover.sh --docker

## systemd     the production guide, a restore and an upgrade, on machines with systemd
systemd: systemd-guide systemd-upgrade
systemd-guide: build-packages lab-programs; e2e/lab/check-systemd guide dist/target/raftkv_*.deb dist/target/raftkv-*.tar.gz
systemd-upgrade: build-packages lab-programs newest-release
	released=$$(build_release $(newest))
	(cd "$$released" && build_packages)
	e2e/lab/check-systemd upgrade "$$released"/dist/target/raftkv_*.deb dist/target/raftkv_*.deb

## kubernetes  the Helm chart on real kubelets
kubernetes: build lab-programs; .ci/docker e2e/lab/check-kubernetes

## migration   Kubernetes moves from etcd and back
migration: build-packages test-programs lab-programs; e2e/lab/check-migration dist/target/raftkv_*.deb
