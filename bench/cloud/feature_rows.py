"""The rows of the case features: a small and a large case of each feature, and what each system runs for it.

Calls come from features.go and raftkv.bench.clients.Features, which check every result, and obey these commands in the
protocol of applications.py:

  prepare ENDPOINTS CALL NUMBER KEYS SIZE  chooses the call. The prefix data/ has KEYS values of SIZE bytes
  time IN_FLIGHT SECONDS LIMIT             repeats it, and reports its "rate". Go also reports the "p99" in ms, and
                                           ends after LIMIT calls, unless that is 0
  fill ENDPOINTS KEYS SIZE                 Go only: writes the prefix data/
  user NAME PASSWORD                       Go only: later clients log in

A row may write only under own/, which is deleted before the next.
"""

import base64
import contextlib
import random
import re
import secrets
import shutil
import subprocess
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from applications import CLIENT_PORT, GO_CLIENT, PORT, Driver, Reports, java_command, start_driver
from cluster import KEY, Cluster, Node, debian_program, seconds_until
from outages import await_health

if TYPE_CHECKING:
    from features import Race

COMMAND_TIMEOUT_SECONDS = 300
PUTS_PER_TRANSACTION = 128
PASSWORD = "password"
RATE = "per s"

# Runs for about that many seconds, and returns figures by their unit. Only for RATE is more better.
Turn = Callable[[float], dict[str, float]]


class Data(NamedTuple):
    keys: int
    size: int


class Setup(NamedTuple):
    """How the nodes run: with mutual TLS and a client port, and with a CPU quota for each unless it is 0."""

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


def delete(cluster: Cluster, name: str) -> None:
    """Also drops the history. The put is needed because etcd keeps the deletes of the revision that it compacts to."""
    leader = cluster.leader()
    call(leader, "kv/deleterange", prefix(name))
    call(leader, "kv/put", KEY)
    cluster.compact()


def start(cluster: Cluster) -> None:
    """With TLS, the nodes also have a client port, as the production guide says."""
    cluster.start(*(["--client-port", str(CLIENT_PORT)] if cluster.certificates else []))
    if seconds_until(lambda: all(map(Node.is_ready, cluster.nodes)), 60) > 60:
        raise RuntimeError(f"{cluster.name} is not ready")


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
        self.java_clients: list[int] = []

    def jvms(self) -> list[list[int]]:
        """The process ids of the nodes, unless they are etcd's, and those of the row's Java clients."""
        nodes = [] if self.is_etcd else [node.process.pid for node in self.cluster.nodes if node.process]
        return [group for group in (nodes, self.java_clients) if group]

    def start(self, name: str, *command: object) -> Driver:
        return start_driver(self.undo, self.cluster, {"features": self.reports}, name, *command)

    def endpoints(self, only_leader: bool = False) -> str:
        nodes = [self.cluster.leader()] if only_leader else self.cluster.founders
        scheme = "https" if self.cluster.certificates else "http"
        port = CLIENT_PORT if self.cluster.certificates and not self.is_etcd else PORT
        return ",".join(f"{scheme}://{node.host.address}:{port}" for node in nodes)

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
        # On a slow machine, etcd needs over a minute for the changes of far-past.
        driver.ask("prepare", rival.endpoints(only_leader), own_name, number, *rival.data, timeout=300)
        return rival.timer(driver, in_flight)

    return prepare


def java(name: str, in_flight: int = 1) -> Callable[[Rival], Turn]:
    def prepare(rival: Rival) -> Turn:
        # The tarball's jar comes first, so that each release is timed with its own kv-client.
        jars = [] if rival.is_etcd else [rival.cluster.system.path / "lib/raftkv.jar"]
        command = java_command("Features", "-Xmx1g", "-XX:TieredStopAtLevel=4", first=jars)
        driver = rival.start("java", *command, "jetcd" if rival.is_etcd else "kv-client")
        driver.ask("prepare", rival.endpoints(), name, 0, *rival.data)
        rival.java_clients.append(driver.process.pid)
        return rival.timer(driver, in_flight)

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


def deploys(keys: int, changed: int, command: str) -> Callable[[Rival], Turn]:
    """sync or revert returns a prefix to its first state. etcdctl's nearest is a get of it, and a transaction."""

    def prepare(rival: Rival) -> Turn:
        leader, file = rival.cluster.leader(), rival.output.with_name("input.properties")
        rival.undo.callback(file.unlink)
        names, value = [f"{number:07}" for number in range(keys)], "v" * rival.data.size
        edited = names[:: keys // changed]

        def put(some: list[str], text: str) -> int:
            puts = [{"request_put": {"key": encoded(f"own/{name}"), "value": encoded(text)}} for name in some]
            return int(call(leader, "kv/txn", {"success": puts})["header"]["revision"])

        first = max(put(names[at : at + 100], value) for at in range(0, keys, 100))
        if rival.is_etcd:
            file.write_text("\n" + "".join(f"put own/{name} {value}\n" for name in edited) + "\n\n")
            revision = first if command == "revert" else 0
            words = ["sh", "-c", f'"$@" get --prefix own/ --rev {revision} && "$@" txn <"$0"', file, *rival.cli()]
        else:
            file.write_text("".join(f"{name}={value}\n" for name in names))
            arguments = ["--prefix", "own/", "--to", first] if command == "revert" else ["own/", "--from", file]
            words = [*rival.cli(), command, *arguments, "--yes"]

        def turn(_: float) -> dict[str, float]:
            put(edited, "edited")
            seconds = rival.seconds_of(*words)
            values = [entry["value"] for entry in call(leader, "kv/range", prefix("own"))["kvs"]]
            expect("keys with their first value", values.count(encoded(value)), keys)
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
            start(cluster)
            new = Rival(rival.race, cluster, undo, rival.data)
            shake_hands(new, 600)
            return {RATE: new.last("rate")}

    return turn


class Row(NamedTuple):
    """A row with a length has twice as many rounds. The others start a process in each turn.

    A cold row has no warm-up. With a length, it runs on a cluster that has just started; without, it starts a node.
    """

    name: str
    data: Data
    prepare: Callable[[Rival], Turn]
    length: float = 1
    setup: Setup = PLAIN
    is_cold: bool = False

    @property
    def is_of_running_cluster(self) -> bool:
        return self.length > 0 and not self.is_cold

    @property
    def is_of_first_minute(self) -> bool:
        return self.length > 0 and self.is_cold


WARM_UP = go("put", 256), go("put", 256, 32), go("get", FEW.keys, 32)

# Rows with the same setup and data are adjacent, and those of the first minute come first.
# Those that restart a node are their setup's last, because they leave a cold JVM.
ROWS = [
    Row("first minute: put, 32 in flight", FEW, go("put", 256, 32), 5, is_cold=True),
    Row("first minute: get, 32 in flight", FEW, go("get", FEW.keys, 32), 5, is_cold=True),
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
    Row("kv-cli: sync of 1,000 keys, of which 100 differ", FEW, deploys(1000, 100, "sync"), 0),
    Row("kv-cli: revert of 1,000 keys, of which 100 differ", FEW, deploys(1000, 100, "revert"), 0),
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
    Row("TLS, first minute: put, 32 in flight", FEW, go("put", 256, 32), 10, TLS, is_cold=True),
    Row("TLS: put on the client port, 32 in flight", FEW, go("put", 256, 32), 2, TLS),
    Row("TLS: get on the client port, 32 in flight", FEW, go("get", FEW.keys, 32), 2, TLS),
    Row("TLS: X25519 handshakes after the first 1,000", FEW, partial(shake_hands, count=1000), 1, TLS),
    Row("TLS: a new node's first 600 X25519 handshakes", FEW, first_handshakes, 0, TLS, is_cold=True),
    Row("TLS: put of 1 MiB", OF_1_MIB, go("put", 1 << 20), 1, TLS),
    Row("TLS: get of 1 MiB", OF_1_MIB, go("get", OF_1_MIB.keys), 1, TLS),
    Row("TLS: kv-cli export of 60 MB of binary values", OF_1_MIB, exports_binary(3000, 20_000), 0, TLS),
    Row("TLS, half a core: put of 64 KiB, 8 in flight", OF_64_KIB, go("put", 64 << 10, 8), 2, HALF_CORE),
    Row("TLS, half a core: get of 64 KiB, 8 in flight", OF_64_KIB, go("get", OF_64_KIB.keys, 8), 2, HALF_CORE),
    Row("TLS, half a core: X25519 handshakes", OF_64_KIB, partial(shake_hands, count=1000), 2, HALF_CORE),
]
