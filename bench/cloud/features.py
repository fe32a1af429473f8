"""Times a small and a large case of each feature, on the tarball, on loopback and this machine's disk.

The clusters stay up, and take turns in each row. Calls come from features.go and raftkv.bench.clients.Features, which
check every result, and obey these commands in the protocol of applications.py:

  prepare ENDPOINTS CALL NUMBER KEYS SIZE  chooses the call. The prefix data/ has KEYS values of SIZE bytes
  time IN_FLIGHT SECONDS LIMIT             repeats it, and reports its "rate". Go also reports the "p99" in ms, and
                                           ends after LIMIT calls, unless that is 0
  fill ENDPOINTS KEYS SIZE                 Go only: writes the prefix data/
  user NAME PASSWORD                       Go only: later clients log in

A row may write only under own/, which is deleted before the next.
"""

import base64
import contextlib
import itertools
import random
import re
import secrets
import shutil
import statistics
import subprocess
import time
from collections.abc import Callable, Generator
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from applications import GO_CLIENT, PORT, Driver, Reports, java_command, start_driver
from cluster import ETCD_SNAPSHOT_COUNT, KEY, Cluster, Node, debian_program, each, seconds_until
from outages import await_health
from session import THIS_TREE, Session, format_number, markdown, rotated
from steadiness import ELECTED

# Of a cluster, before its first row; and of each row. etcd has no code to compile.
WARM_UP_SECONDS, ETCD_WARM_UP_SECONDS, ROW_WARM_UP_SECONDS, JAVA_WARM_UP_SECONDS = 20, 4, 4, 2
TURN_SECONDS = 0.4
# The default of --seconds. Other values scale the turns, and lower ones also the warm-up.
FULL_SECONDS = 300
COMMAND_TIMEOUT_SECONDS = 300
PUTS_PER_TRANSACTION = 128
PASSWORD = "password"
RATE = "per s"
CAMPAIGNS = re.compile(f"{ELECTED}|timeout: no |lost, last heartbeat|stepping down|is starting a new election")

# Runs for about that many seconds, and returns figures by their unit. Only for RATE is more better.
Turn = Callable[[float], dict[str, float]]


class Data(NamedTuple):
    keys: int
    size: int


class Setup(NamedTuple):
    """How the nodes run: with mutual TLS, and with a CPU quota for each unless it is 0."""

    tls: bool = False
    cores: float = 0


PLAIN, TLS, HALF_CORE = Setup(), Setup(tls=True), Setup(tls=True, cores=0.5)
FEW, SOME, MANY, BULK = (Data(keys, 256) for keys in (1000, 10_000, 50_000, 100_000))
ONE_MB, LARGE = Data(250, 4096), Data(50_000, 4096)
OF_64_KIB, OF_1_MIB = Data(100, 64 << 10), Data(10, 1 << 20)


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def prefix(name: str) -> dict[str, str]:
    return {"key": encoded(f"{name}/"), "range_end": encoded(f"{name}0")}


def call(node: Node, path: str, body: object) -> dict[str, Any]:
    if not (response := node.post(f"/v3/{path}", body, timeout=120)):
        raise RuntimeError(f"{path} failed on {node.cluster.name}")
    return response


def count(node: Node, name: str) -> int:
    return int(call(node, "kv/range", prefix(name) | {"count_only": True}).get("count", 0))


def expect(what: str, actual: object, expected: object) -> None:
    if actual != expected:
        raise RuntimeError(f"{what}: {actual}, but expected {expected}")


class Rival:
    """A cluster, and what one row has started for it. `undo` ends that."""

    def __init__(self, race: "Race", cluster: Cluster, undo: contextlib.ExitStack, data: Data) -> None:
        self.race = race
        self.cluster = cluster
        self.undo = undo
        self.data = data
        self.is_etcd = cluster.system.is_etcd
        self.reports = Reports()
        self.output = cluster.nodes[0].host.volume / "output"

    def start(self, name: str, *command: object) -> Driver:
        return start_driver(self.undo, self.cluster, {"features": self.reports}, name, *command)

    def endpoints(self, only_leader: bool = False) -> str:
        nodes = [self.cluster.leader()] if only_leader else self.cluster.founders
        scheme = "https" if self.cluster.certificates else "http"
        return ",".join(f"{scheme}://{node.host.address}:{PORT}" for node in nodes)

    def last(self, what: str) -> float:
        return float(self.reports.of[what][-1][1])

    def timer(self, driver: Driver, in_flight: int) -> Turn:
        def turn(seconds: float) -> dict[str, float]:
            driver.ask("time", in_flight, seconds, 0)
            return {RATE: self.last("rate")}

        return turn

    def cli(self, only_leader: bool = False) -> list[object]:
        program = debian_program("etcdctl") if self.is_etcd else self.cluster.system.path / "bin/kv-cli"
        patience = "--command-timeout" if self.is_etcd else "--timeout"
        words = [program, f"--endpoints={self.endpoints(only_leader)}", f"{patience}={COMMAND_TIMEOUT_SECONDS}s"]
        if files := self.cluster.client_files:
            options = ("--cacert", "--cert", "--key") if self.is_etcd else ("--tls-ca", "--tls-cert", "--tls-key")
            names = "ca.crt", "tls.crt", "tls.key"
            words += [f"{option}={files / name}" for option, name in zip(options, names, strict=True)]
        return [*words]

    def seconds_of(self, *command: object) -> float:
        """Runs a command, whose output goes to `self.output`."""
        with (
            self.output.open("w") as output,
            (self.cluster.logs / f"{self.cluster.name}-commands.txt").open("a") as log,
        ):
            begin = time.monotonic()
            subprocess.run([*map(str, command)], stdin=subprocess.DEVNULL, stdout=output, stderr=log, check=True)
            return time.monotonic() - begin

    def seconds_to_serve(self, node: Node) -> float:
        seconds = seconds_until(node.serves, 120)
        expect("keys", count(node, "data"), self.data.keys)
        return seconds


def go(
    name: str, number: int, in_flight: int = 1, only_leader: bool = False, user: str = ""
) -> Callable[[Rival], Turn]:
    def prepare(rival: Rival) -> Turn:
        driver = rival.start("go", GO_CLIENT)
        if user:
            driver.ask("user", user, PASSWORD)
        # etcd has one JSON API.
        own_name = "v3" if name == "v1" and rival.is_etcd else name
        driver.ask("prepare", rival.endpoints(only_leader), own_name, number, *rival.data)
        return rival.timer(driver, in_flight)

    return prepare


def java(name: str, in_flight: int = 1) -> Callable[[Rival], Turn]:
    def prepare(rival: Rival) -> Turn:
        # The tarball's jar comes first, so that each release is timed with its own kv-client.
        jars = [] if rival.is_etcd else [rival.cluster.system.path / "lib/raftkv.jar"]
        command = java_command("Features", "-Xmx1g", "-XX:TieredStopAtLevel=4", first=jars)
        driver = rival.start("java", *command, "jetcd" if rival.is_etcd else "kv-client")
        driver.ask("prepare", rival.endpoints(), name, 0, *rival.data)
        turn = rival.timer(driver, in_flight)
        turn(JAVA_WARM_UP_SECONDS * rival.race.scale)
        return turn

    return prepare


def as_user(permissions: int, name: str, number: int, in_flight: int = 1) -> Callable[[Rival], Turn]:
    def prepare(rival: Rival) -> Turn:
        node, user = rival.cluster.leader(), secrets.token_hex(4)
        call(node, "auth/role/add", {"name": user})
        for folder in ["data", *(f"other{index}" for index in range(1, permissions))]:
            call(node, "auth/role/grant", {"name": user, "perm": {"permType": "READ", **prefix(folder)}})
        for account in user, "root":
            if not node.post("/v3/auth/user/get", {"name": account}):
                call(node, "auth/user/add", {"name": account, "password": PASSWORD})
                call(node, "auth/user/grant", {"user": account, "role": account})
        turn_off = debian_program("etcdctl"), f"--endpoints={rival.endpoints(True)}", f"--user=root:{PASSWORD}"
        call(node, "auth/enable", {})
        rival.undo.callback(rival.seconds_of, *turn_off, "auth", "disable")
        expect("an anonymous client is served", node.serves(), False)
        return go(name, number, in_flight, user=user)(rival)

    return prepare


def prints(ours: str, theirs: str, keys: int | None = None) -> Callable[[Rival], Turn]:
    """A command of kv-cli and one of etcdctl that print that many values, or else all."""

    def prepare(rival: Rival) -> Turn:
        def turn(_: float) -> dict[str, float]:
            seconds = rival.seconds_of(*rival.cli(), *(theirs if rival.is_etcd else ours).split())
            # The values are letters, or those in base64.
            values = re.findall(rb"[A-Za-z0-9]{%d,}" % rival.data.size, rival.output.read_bytes())
            expect("printed values", len(values), keys or rival.data.keys)
            return {"s": seconds}

        return turn

    return prepare


def exports_binary(keys: int, size: int) -> Callable[[Rival], Turn]:
    """Only in JSON does etcdctl print such values so that they can be told apart."""

    def prepare(rival: Rival) -> Turn:
        leader, generator = rival.cluster.leader(), random.Random(1)
        for first in range(0, keys, 25):
            values = {f"own/{number:07}": generator.randbytes(size) for number in range(first, min(keys, first + 25))}
            puts = [{"key": encoded(key), "value": base64.b64encode(value).decode()} for key, value in values.items()]
            call(leader, "kv/txn", {"success": [{"request_put": put} for put in puts]})
        command, mark = ("get --prefix own/ -w json", b'"key":') if rival.is_etcd else ("export own/", b"own/0")

        def turn(_: float) -> dict[str, float]:
            seconds = rival.seconds_of(*rival.cli(), *command.split())
            expect("exported keys", rival.output.read_bytes().count(mark), keys)
            expect("the values are there", rival.output.stat().st_size > keys * size, True)
            return {"s": seconds}

        return turn

    return prepare


def loads(keys: int) -> Callable[[Rival], Turn]:
    """etcdctl has no such command. The nearest is its largest transaction, in four processes at a time."""

    def prepare(rival: Rival) -> Turn:
        lines = [f"own/{number:07} {'v' * rival.data.size}\n" for number in range(keys)]
        folder = rival.output.with_name("input")
        folder.mkdir()
        rival.undo.callback(shutil.rmtree, folder)
        if rival.is_etcd:
            for first in range(0, keys, PUTS_PER_TRANSACTION):
                puts = "".join(f"put {line}" for line in lines[first : first + PUTS_PER_TRANSACTION])
                (folder / str(first)).write_text(f"\n{puts}\n\n")
            script = f"""find "$0" -type f | xargs -P 4 -n 1 sh -c '{" ".join(map(str, rival.cli()))} txn <"$0"'"""
            command = ["sh", "-c", script, folder]
        else:
            (folder / "all").write_text("".join(lines))
            command = [*rival.cli(), "load", folder / "all"]

        def turn(_: float) -> dict[str, float]:
            seconds = rival.seconds_of(*command)
            expect("loaded keys", count(rival.cluster.leader(), "own"), keys)
            delete(rival.cluster, "own")
            return {"s": seconds}

        return turn

    return prepare


def beside_backups(rival: Rival) -> Turn:
    puts = go("put-beside-snapshots", 256, in_flight=4, only_leader=True)(rival)

    def turn(seconds: float) -> dict[str, float]:
        puts(seconds)
        return {"p99 ms": rival.last("p99")}

    return turn


def save(rival: Rival) -> tuple[Path, float]:
    file = rival.output.with_name("backup")
    file.unlink(missing_ok=True)
    seconds = rival.seconds_of(*rival.cli(True), *(["snapshot", "save"] if rival.is_etcd else ["backup"]), file)
    # etcd's pages are far from full.
    if not 1 < (share := file.stat().st_size / (rival.data.keys * rival.data.size)) < 3:
        raise RuntimeError(f"the backup of {rival.cluster.name} has {share:.1f} times the size of the values")
    return file, seconds


def backs_up(rival: Rival) -> Turn:
    return lambda _: {"s": save(rival)[1]}


def restores(rival: Rival) -> Turn:
    """Counts until a single new node serves the keys."""
    file, _ = save(rival)

    def turn(_: float) -> dict[str, float]:
        with rival.race.session.cluster(rival.cluster.system, size=1, is_simulated=False) as cluster:
            [node] = cluster.nodes
            if rival.is_etcd:
                url = f"http://{node.host.address}:2380"
                command = [debian_program("etcdctl").with_name("etcdutl"), "snapshot", "restore", file, "--name=n1"]
                command += [f"--initial-cluster=n1={url}", f"--initial-advertise-peer-urls={url}"]
            else:
                command = [cluster.system.path / "bin/kv-server", "restore", file, "--id", 1, "--members", 1]
            seconds = rival.seconds_of(*command, "--data-dir", node.host.volume / "data")
            node.start()
            return {"s": seconds + rival.seconds_to_serve(node)}

    return turn


def catches_up(rival: Rival) -> Turn:
    """Counts from the start of a follower that has lost its disk. etcd needs it replaced first, which is not timed."""
    cluster = rival.cluster

    def turn(_: float) -> dict[str, float]:
        leader, node = cluster.leader(), cluster.follower()
        member = node.status()["header"]["member_id"]
        node.stop()
        shutil.rmtree(node.host.volume / "data")
        if rival.is_etcd:
            cluster.environment["ETCD_INITIAL_CLUSTER_STATE"] = "existing"
            for path, body in ("remove", {"ID": member}), ("add", {"peerURLs": [f"http://{node.host.address}:2380"]}):
                # It refuses until the members have been connected for 5 s.
                if seconds_until(partial(leader.post, f"/v3/cluster/member/{path}", body), 30) > 30:
                    raise RuntimeError(f"etcd does not {path} the member")
        seen = len(node.log())
        node.start()
        if rival.is_etcd:
            # It has caught up then, but often serves only after 7 s, when it repeats a proposal that was lost.
            seconds = seconds_until(lambda: '"msg":"applied snapshot"' in node.log(seen), 60, pause=0.005)
            expect("etcd applies a snapshot", seconds < 60, True)
            rival.seconds_to_serve(node)
        else:
            seconds = rival.seconds_to_serve(node)
        await_health(cluster)
        return {"s": seconds}

    return turn


def control_plane(rival: Rival) -> Turn:
    """64 clients create 25,000 keys of 4 KiB as kube-apiserver does, on nodes that have just started."""
    keys = 25_000

    def turn(_: float) -> dict[str, float]:
        with contextlib.ExitStack() as undo:
            cluster = undo.enter_context(rival.race.session.cluster(rival.cluster.system, is_simulated=False))
            cluster.start()
            new = Rival(rival.race, cluster, undo, rival.data)
            driver = new.start("go", GO_CLIENT)
            driver.ask("prepare", new.endpoints(), "create", 4096, *rival.data)
            with rival.race.counting_elections(cluster, "control plane"):
                driver.ask("time", 64, COMMAND_TIMEOUT_SECONDS, keys)
            expect("created keys", count(cluster.leader(), "own"), keys)
            memory = max(node.anonymous_mib() for node in cluster.nodes)
            return {RATE: new.last("rate"), "p99 ms": new.last("p99"), "anonymous MiB": memory}

    return turn


def shake_hands(rival: Rival, count: int) -> Turn:
    """Four clients at a time connect to the leader, get a key and leave. Returns after that many have done so."""
    driver = rival.start("go", GO_CLIENT)
    driver.ask("prepare", rival.endpoints(only_leader=True), "handshake", 0, *rival.data)
    driver.ask("time", 4, COMMAND_TIMEOUT_SECONDS, count)
    return rival.timer(driver, 4)


def first_handshakes(rival: Rival) -> Turn:
    def turn(_: float) -> dict[str, float]:
        with contextlib.ExitStack() as undo:
            single = rival.race.session.cluster(rival.cluster.system, size=1, tls=True, is_simulated=False)
            cluster = undo.enter_context(single)
            cluster.start()
            new = Rival(rival.race, cluster, undo, rival.data)
            shake_hands(new, 600)
            return {RATE: new.last("rate")}

    return turn


class Row(NamedTuple):
    """A row with a length has twice as many rounds. The others make one call a turn.

    A row first warms its own code, unless it is cold: then each turn starts a node.
    """

    name: str
    data: Data
    prepare: Callable[[Rival], Turn]
    length: float = 1
    setup: Setup = PLAIN
    is_cold: bool = False


# The first three are also a cluster's warm-up. Rows with the same setup and data are adjacent.
# Those that restart a node are their setup's last, because they leave a cold JVM.
ROWS = [
    Row("put: 1 in flight", FEW, go("put", 256), 2),
    Row("put: 32 in flight", FEW, go("put", 256, 32), 2),
    Row("get: 32 in flight", FEW, go("get", FEW.keys, 32), 2),
    Row("list: 10 keys", FEW, go("list", 10)),
    Row("past read: 100 keys at varying revisions", FEW, go("past", 100)),
    Row("past read: 100 keys, 500,000 changes ago", FEW, go("far-past", 100)),
    Row("transaction: compare and put, 32 in flight", FEW, go("update", 256, 32)),
    Row("transaction: 100 puts, 4 in flight", FEW, go("transact", 100, 4)),
    Row("prefix delete: 10 keys", FEW, go("delete", 10)),
    Row("prefix delete: 10,000 keys", FEW, go("delete", 10_000), 0.5),
    Row("lease: grant, put 1 key, revoke, count", FEW, go("lease", 1)),
    Row("lease: keep-alive", FEW, go("renew", 1)),
    Row("lock: 1 client", FEW, go("lock", 1)),
    Row("lock: 16 contenders", FEW, go("lock", 16, 16)),
    Row("watch: a put and its event on each node", FEW, go("notify", 3)),
    Row("watch: a put and its 1,000 events", FEW, go("notify", 1000)),
    Row("watch: open 1,000", FEW, go("watch", 1000)),
    Row("watch: replay 10,000 events", FEW, go("replay", 10_000)),
    Row("HTTP: get on /v1", FEW, go("v1", 1)),
    Row("users: repeated login", FEW, as_user(1, "login", 0)),
    Row("users: get with 1,000 permissions, 32 in flight", FEW, as_user(1000, "get", FEW.keys, 32)),
    Row("kv-cli: get", FEW, prints("get data/0000000", "get data/0000000", keys=1), 0),
    Row("kv-cli: load of 1,000 keys", FEW, loads(1000), 0),
    Row("kv-cli: load of 25,000 keys", FEW, loads(25_000), 0),
    Row("Java: put", SOME, java("put")),
    Row("Java: get, 32 threads", SOME, java("get", 32)),
    Row("Java: lock", SOME, java("lock")),
    Row("Java: fill a cache of 10,000 keys", SOME, java("cache")),
    Row("list: 50,000 keys", MANY, go("list", MANY.keys)),
    Row("HTTP: list of 50,000 keys on /v1", MANY, go("v1", MANY.keys)),
    Row("kv-cli: export of 100,000 keys", BULK, prints("export data/", "get --prefix data/"), 0),
    Row("kv-cli: list -o json of 100,000 keys", BULK, prints("list data/ -o json", "get --prefix data/ -w json"), 0),
    # The lists pass over more values than a node caches.
    Row("get: 1,000 hot values of 4 KiB beside lists", LARGE, go("get-beside-lists", 1000, 8, only_leader=True), 2),
    Row("backup: 200 MB", LARGE, backs_up, 0),
    Row("backup: 4 puts in flight beside it", LARGE, beside_backups, 2),
    Row("restore: 200 MB", LARGE, restores, 0, is_cold=True),
    Row("catch-up: 200 MB", LARGE, catches_up, 0, is_cold=True),
    Row("catch-up: 1 MB", ONE_MB, catches_up, 0, is_cold=True),
    Row("control plane: a new cluster", ONE_MB, control_plane, 0, is_cold=True),
    Row("TLS: put, 32 in flight", FEW, go("put", 256, 32), 2, TLS),
    Row("TLS: get, 32 in flight", FEW, go("get", FEW.keys, 32), 2, TLS),
    Row("TLS: X25519 handshakes after the first 1,000", FEW, partial(shake_hands, count=1000), 1, TLS),
    Row("TLS: a new node's first 600 X25519 handshakes", FEW, first_handshakes, 0, TLS, is_cold=True),
    Row("TLS: put of 1 MiB", OF_1_MIB, go("put", 1 << 20), 1, TLS),
    Row("TLS: get of 1 MiB", OF_1_MIB, go("get", OF_1_MIB.keys), 1, TLS),
    Row("TLS: kv-cli export of 60 MB of binary values", OF_1_MIB, exports_binary(3000, 20_000), 0, TLS),
    Row("TLS, half a core: put of 64 KiB, 8 in flight", OF_64_KIB, go("put", 64 << 10, 8), 2, HALF_CORE),
    Row("TLS, half a core: get of 64 KiB, 8 in flight", OF_64_KIB, go("get", OF_64_KIB.keys, 8), 2, HALF_CORE),
    Row("TLS, half a core: X25519 handshakes", OF_64_KIB, partial(shake_hands, count=1000), 2, HALF_CORE),
]


def delete(cluster: Cluster, name: str) -> None:
    """Also drops the history. The put is needed because etcd keeps the deletes of the revision that it compacts to."""
    leader = cluster.leader()
    call(leader, "kv/deleterange", prefix(name))
    call(leader, "kv/put", KEY)
    cluster.compact()


class Race:
    def __init__(self, session: Session) -> None:
        self.session = session
        self.clusters: list[Cluster] = []
        self.scale = session.seconds / FULL_SECONDS
        self.data: Data | None = None
        self.elections = {system.label: 0 for system in session.systems}
        self.log_lines: list[str] = []
        # Users need it.
        self.secret = session.work / "cluster.secret"
        self.secret.touch(0o600)
        self.secret.write_text(secrets.token_hex(16))

    @contextlib.contextmanager
    def running(self, setup: Setup) -> Generator[None]:
        """Provides a warm cluster of each system."""
        with contextlib.ExitStack() as undo:
            new = partial(self.session.cluster, tls=setup.tls, is_simulated=False)
            self.clusters, self.data = [undo.enter_context(new(system)) for system in self.session.systems], None
            for cluster in self.clusters:
                cluster.environment["KV_CLUSTER_SECRET_FILE"] = str(self.secret)
                for node in cluster.nodes if setup.cores else ():
                    node.host.limit_cpu(setup.cores)
                cluster.start()
                has_cache = cluster.nodes[0].has_aot_cache()
                expect(f"{cluster.name} has its AOT cache", has_cache, not cluster.system.is_etcd)
            self.store(FEW)
            # Without C2, the rows' own warm-up is enough.
            if not setup.cores:
                each(self.clusters, self.warm_up)
            yield

    @contextlib.contextmanager
    def counting_elections(self, cluster: Cluster, during: str) -> Generator[None]:
        before = [len(node.log()) for node in cluster.nodes]
        try:
            yield
        finally:
            logs = (node.log(seen) for node, seen in zip(cluster.nodes, before, strict=True))
            lines = sorted(line for log in logs for line in log.splitlines() if CAMPAIGNS.search(line))
            if won := sum(bool(re.search(ELECTED, line)) for line in lines):
                self.elections[cluster.system.label] += won
                self.log_lines += [f"{cluster.system.label}, during {during}:", *(f"  {line}" for line in lines)]

    def store(self, data: Data) -> None:
        """Leaves nothing else in the stores, because backups would contain it."""
        if data == self.data:
            return
        self.data = None
        for cluster in self.clusters:
            delete(cluster, "data")
            if cluster.system.is_etcd:
                each(cluster.nodes, lambda node: node.post("/v3/maintenance/defragment", {}, timeout=120))
            with contextlib.ExitStack() as undo:
                rival = Rival(self, cluster, undo, data)
                rival.start("go", GO_CLIENT).ask("fill", rival.endpoints(), *data)
            if data in (LARGE, ONE_MB):
                cluster.drop_history()
        self.data = data

    def await_quiet(self) -> None:
        """Gives one turn's compilers and compactions up to half a second, so that they do not slow down the next."""

        def is_quiet() -> bool:
            before = sum(map(Cluster.cpu_seconds, self.clusters))
            time.sleep(0.05)
            return sum(map(Cluster.cpu_seconds, self.clusters)) - before < 0.025

        seconds_until(is_quiet, 0.5)

    def warm_up(self, cluster: Cluster) -> None:
        # The clusters warm up at once, so each has only its share of the CPU.
        shared = WARM_UP_SECONDS * sum(not other.system.is_etcd for other in self.clusters)
        seconds = (ETCD_WARM_UP_SECONDS if cluster.system.is_etcd else shared) * min(self.scale, 1)
        with self.counting_elections(cluster, "the warm-up"), contextlib.ExitStack() as undo:
            turns = [row.prepare(Rival(self, cluster, undo, FEW)) for row in ROWS[:3]] * 6
            for turn in turns:
                turn(seconds / len(turns))
            # Until its first snapshot, etcd would make a new member replay the writes of all rows.
            needs_snapshot = cluster.system.is_etcd and not cluster.certificates
            while needs_snapshot and int(cluster.leader().status()["raftIndex"]) <= ETCD_SNAPSHOT_COUNT:
                turns[1](TURN_SECONDS)

    def measure(self, row: Row) -> None:
        with contextlib.ExitStack() as whole:
            for cluster in self.clusters:
                whole.enter_context(self.counting_elections(cluster, row.name))
                # Not a callback: on a stopped cluster, its failure would replace the KeyboardInterrupt.
                delete(cluster, "own")
            self.store(row.data)
            turns = [(cluster, row.prepare(Rival(self, cluster, whole, row.data))) for cluster in self.clusters]
            seconds = row.length * TURN_SECONDS * self.scale
            for cluster, turn in () if row.is_cold else turns:
                end = time.monotonic() + ROW_WARM_UP_SECONDS * self.scale
                turn(seconds)
                while row.length and not cluster.system.is_etcd and time.monotonic() < end:
                    turn(seconds)
            for number in range(self.session.rounds * (2 if row.length else 1)):
                for cluster, turn in rotated(turns, number):
                    self.await_quiet()
                    for unit, value in turn(seconds).items():
                        self.session.record(cluster, f"{row.name}, {unit}", value)

    def table(self) -> str:
        others = [system.label for system in self.session.systems[1:]]
        rows: list[tuple[list[float], list[str]]] = []
        for name, values in self.session.figures.items():
            ours = values[THIS_TREE]
            if not all(values[label] for label in (THIS_TREE, *others)):
                continue
            medians: list[float] = []
            cells = [name, format_number(statistics.median(ours))]
            for other in others:
                pairs = zip(ours, values[other], strict=False)
                ratios = [mine / theirs if name.endswith(RATE) else theirs / mine for mine, theirs in pairs]
                medians.append(statistics.median(ratios))
                cells += [format_number(statistics.median(values[other])), f"{medians[-1]:.2f}"]
                cells.append(f"{min(ratios):.2f} to {max(ratios):.2f}")
            rows.append((medians, cells))
        titles = ["", THIS_TREE, *(title for other in others for title in (other, "ratio", "range"))]
        means = map(statistics.geometric_mean, zip(*(medians for medians, _ in rows), strict=True))
        return "\n".join(
            [
                markdown(titles, *(cells for _, cells in sorted(rows))),
                f"\nA ratio above 1 means that {THIS_TREE} is better. It is the median of the rounds' ratios.",
                *(f"geometric mean beside {other}: {mean:.2f}" for other, mean in zip(others, means, strict=False)),
                "elections: " + ", ".join(f"{label} {number}" for label, number in self.elections.items()),
                *self.log_lines,
            ]
        )


def features(session: Session) -> str:
    """Every feature, on the tarball and without simulated hardware, worst first. Takes about 15 minutes beside etcd."""
    began, chosen = time.monotonic(), session.chosen(row.name for row in ROWS)
    if not chosen:
        raise SystemExit("--only matches none of these rows:\n" + "\n".join(row.name for row in ROWS))
    session.install_tarballs()
    race = Race(session)
    for setup, rows in itertools.groupby((row for row in ROWS if row.name in chosen), lambda row: row.setup):
        with race.running(setup):
            for row in rows:
                print(f"== {row.name}, after {time.monotonic() - began:.0f} s", flush=True)
                try:
                    race.measure(row)
                except (RuntimeError, OSError, subprocess.CalledProcessError) as failure:
                    session.misses.append(f"{row.name}: {failure}")
    return f"{race.table()}\ntook {time.monotonic() - began:.0f} s"
