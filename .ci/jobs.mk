# Every check of the gate (.ci/run) and of a release (.ci/release). A target with a recipe is a job, which .ci/job runs
# with the functions of steps.sh. All jobs use one build. A job's kind says what may run at the same time:
#
#   serial   The default. One at a time, because they run Maven in this tree, install programs or start many nodes.
#   setup    The same, but it also runs if it has passed before.
#   apart    It has its own tree or machines. One at a time, beside the serial jobs.
#   spare    It needs only CPU time, and takes what the others leave.
#   alone    It measures time, or needs the ports of docker-compose.yml, so no other job runs.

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
lab-programs: ; from_debian mmdebstrap=mmdebstrap ssh-keygen=openssh-client ip=iproute2 python3=python3 localedef=libc-bin locale-gen=locales
cloud-programs: test-programs
	install_cloud_compiler
	from_debian python3=python3 haproxy=haproxy dnsmasq=dnsmasq-base
	bench/peers.sh go-client

newest-release: private kind = setup
newest-release: ; build_release $(newest)

built = build test-programs

# --- The gate. Its first part also builds the tree.

gate-first: default-tests lint-scripts alerts
default-tests: test-programs; without_skips mvn -B -T 2 verify
lint-scripts: ; lint_other_languages
alerts: test-programs; promtool test rules monitoring/alerts_test.yml

gate-rest: lint-java simulator failover partition upgrade fuzz long-tests process-tests
lint-java: private kind = spare
lint-java: ; lint_java
simulator: build; .ci/seeds --simulator
failover partition: $(built); with_short_lived_nodes demo/$@.sh
upgrade: $(built) newest-release; upgrade $(newest)
fuzz: build; .ci/seeds --fuzz
long-tests: $(built); long_unit_tests
process-tests: $(built); long_process_tests

# --- The stages of a release. `.ci/release --help` prints the lines with two hashes.

## simulated   500 seeds, and every planted bug
simulated: seeds common-bugs rare-bugs raft-page
common-bugs seeds: private kind = spare
seeds: build; .ci/seeds --release
common-bugs: build; simulation/plant --jobs "$$(nproc)"
rare-bugs: build
	without_skips without_rebuild mvn -B -pl simulation -am test -Dtest=RareBugsRun -Dsurefire.failIfNoSpecifiedTests=false
raft-page: build; simulation/plant raft-vote-for-shorter-log; bench/run elections --trials 10 --out "$$scratch/elections"

## tests       the tests with the tag `release`, the client port, kills, full disks, large data, and a year
tests: release-unit-tests release-process-tests client-port kill-run recovery-run deletion large-import large-restore year
release-process-tests client-port: private kind = alone
release-unit-tests: $(built); long_unit_tests -Dtest.groups=release -Dtest.excluded.groups=
release-process-tests: $(built) cloud-programs; long_process_tests -Dtest.groups=release -Dtest.excluded.groups= -Dexhaustive=true
client-port: $(built); without_skips without_rebuild e2e/client-port
kill-run: $(built); process_test KillRunIT -Dkills=20
recovery-run: $(built); process_test RecoveryRun -Drun.minutes=3
deletion: $(built); process_test DeletionRun -Drun.nodes=1
large-import large-restore: $(built); e2e/$@ --megabytes 500
year: $(built) patroni-programs; with_postgres process_test YearRun

## hardware    full heaps, thin links, and what clients notice when a node fails; needs an idle machine
cases = heap memory thin lossy faults stops slow-node surroundings
hardware: $(cases)
$(cases): private kind = alone
$(cases): build cloud-programs; bench/run $@ --rounds 1 --seconds 60

## programs    the newest release, etcd, Kubernetes, Helm, Patroni, nginx, S3, Spring Boot, and other languages
scripts = s3-outage s3-refusals s3-manual s3-weeks helm
programs: api upgrade-full languages $(scripts) differential control-plane patroni nginx spring-demo spring-versions
api: build newest-release; e2e/compatibility $(newest)
upgrade-full: $(built) newest-release; upgrade --full $(newest)
languages packages: build-packages test-programs; e2e/$@
$(scripts): $(built); e2e/$@
differential: $(built); e2e/differential --programs 1000
control-plane: $(built); demo/kubernetes.sh --megabytes 500 --heap 512m
patroni: $(built) patroni-programs; with_postgres demo/patroni.sh --from-etcd --kills 3
nginx: $(built); from_debian nginx=nginx; process_test NginxRun
spring-demo: $(built); demo/spring.sh
spring-versions: $(built); without_rebuild e2e/spring/check --all

## installed   the packages, an ordinary user's build, Docker, systemd, the chart on kubelets, and a move from etcd
apart = newcomer systemd kubernetes migration
docker = quick-start quick-start-tls docker-failover
installed: packages $(docker) $(apart)
$(apart): private kind = apart
$(docker): private kind = alone
newcomer: lab-programs; e2e/newcomer "$$CI_TREE"
quick-start: $(built)
	git diff --quiet HEAD || die "commit your changes first, because this job checks a clone"
	git clone -q --config core.autocrlf=true . "$$scratch/clone"
	with_docker "$$scratch/clone/e2e/quick-start"
quick-start-tls: $(built); with_docker e2e/quick-start --tls
docker-failover: $(built); with_docker demo/failover.sh --docker
systemd: build-packages lab-programs; e2e/lab/check-systemd dist/target/raftkv_*.deb dist/target/raftkv-*.tar.gz
kubernetes: build lab-programs; .ci/docker e2e/lab/check-kubernetes
migration: build-packages test-programs lab-programs; e2e/lab/check-migration dist/target/raftkv_*.deb

# --- In no stage. Run `.ci/release compare` after a change to speed or admission.

compare: private kind = alone
compare: build-packages cloud-programs newest-release; compare_with "$$(build_release $(newest))"
