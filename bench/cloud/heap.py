"""Nodes whose key index is 90% full, under each load that takes much heap, and under all at once."""

import contextlib
import json
import re
import resource
import signal
import socket
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Callable, Generator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from applications import GO_CLIENT, Driver, Reports, start_driver
from cluster import Cluster, Node, Result, System, each, seconds_until, together
from hardware import GP3, UNLIMITED
from session import Session

VALUE_BYTES = 500
# With its key, as the key index counts it.
ENTRY_BYTES = 632
FULL = 0.9
BULK_KEYS = 1000
CONNECTIONS = 12_000
MIB = 1 << 20
# The volumes' speed for each heap in MiB. They keep all that was ever written in memory, so add no pair.
MB_PER_SECOND = {256: 10, 512: 125}
HTTP2_GREETING = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes.fromhex("000000040000000000")
# This process may not have the descriptors for two.
ONE_CROWD = threading.Lock()
# Only the main thread sees an interrupt. The others end with their present load.
ABORTED = threading.Event()
OK, TOO_MANY_OPERATIONS = "", "too many operations"


def varint(number: int) -> bytes:
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def field(number: int, value: bytes | int) -> bytes:
    """One field in protobuf's encoding."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + varint(len(value)) + value


def keys(prefix: bytes) -> bytes:
    """The key and range_end of a RangeRequest or DeleteRangeRequest."""
    return field(1, prefix) + field(2, prefix + b"\xff")


def put(key: bytes, size: int) -> bytes:
    return field(1, key) + field(2, bytes(size))


def then(operation: int, request: bytes) -> bytes:
    """An operation of a TxnRequest: 1 is a range, 2 a put, 3 a delete and 4 a nested transaction."""
    return field(2, field(operation, request))


def unless_value(key: bytes) -> bytes:
    """A condition of a TxnRequest that reads the key's value, and holds."""
    return field(1, field(1, 3) + field(2, 3) + field(3, key) + field(7, b"other"))


def call(node: Node, method: str, request: bytes, timeout: str = "60S") -> str:
    """Calls a method of etcd's KV service over gRPC. Returns the error's text, or an empty one."""
    words = ["nsenter", f"--net={node.host.network}", "curl", "-s", "--noproxy", "*", "--http2-prior-knowledge"]
    words += ["-o", "/dev/null", "-D", "-", "--data-binary", "@-", "-m", "90"]
    words += ["-H", "content-type: application/grpc", "-H", "te: trailers", "-H", f"grpc-timeout: {timeout}"]
    body = b"\0" + len(request).to_bytes(4, "big") + request
    url = f"http://127.0.0.1:2379/etcdserverpb.KV/{method}"
    headers = subprocess.run([*words, url], input=body, stdout=subprocess.PIPE, check=False).stdout.decode()
    return (
        OK if "grpc-status: 0\r" in headers else "".join(re.findall("grpc-message: (.*)\r", headers)) or "no response"
    )


def output_of(node: Node, command: list[str], text: str) -> str:
    words = ["nsenter", f"--net={node.host.network}", *command]
    done = subprocess.run(words, input=text, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return done.stdout


def cli(node: Node, *words: str, text: str = "") -> str:
    return output_of(node, [f"{node.system.path}/bin/kv-cli", "--endpoints=localhost:2379", *words], text)


def post(node: Node, path: str, body: object) -> str:
    url = f"http://127.0.0.1:2379{path}"
    command = ["curl", "-s", "--noproxy", "*", "-H", "Content-Type: application/json", "--data-binary", "@-", url]
    return output_of(node, command, json.dumps(body, separators=(",", ":")))


@contextlib.contextmanager
def idle_connections(node: Node, count: int) -> Generator[None]:
    def connect() -> None:
        node.host.adopt_thread()
        for _ in range(count):
            with contextlib.suppress(OSError):
                connection = sockets.enter_context(socket.create_connection(("127.0.0.1", 2379), 5))
                connection.sendall(HTTP2_GREETING)

    with ONE_CROWD, contextlib.ExitStack() as sockets:
        together(connect)
        yield


class FullCluster:
    def __init__(self, session: Session, cluster: Cluster, heap_mib: int) -> None:
        self.session = session
        self.cluster = cluster
        self.heap_mib = heap_mib
        self.title = f"{heap_mib} MiB"
        self.speed = UNLIMITED
        self.keys = int(FULL * heap_mib * MIB * 5 / 8 / ENTRY_BYTES)
        self.wrong: list[str] = []
        cluster.environment["KV_HEAP"] = f"{heap_mib}m"

    def expect(self, what: str, expected: str, outcome: str) -> None:
        if expected not in outcome if expected else outcome:
            self.wrong.append(what)
            print(f"{self.title}: {what}: expected '{expected}', but got '{outcome[:300]}'", flush=True)

    def overwrite(self, times: int) -> None:
        """Writes the keys that load.c uses, in its scattered order, but in bulk."""
        leader = self.cluster.leader()
        cli(leader, "limits", "--txn-ops", str(BULK_KEYS))
        names = [b"k%d/%012d" % (VALUE_BYTES, number * 2654435761 % self.keys) for number in range(self.keys)]
        puts = [then(2, put(name, VALUE_BYTES)) for name in names]
        bulks = [b"".join(puts[first : first + BULK_KEYS]) for first in range(0, self.keys, BULK_KEYS)]

        def write(half: int) -> None:
            for bulk in bulks[half::2] * times:
                # A leader holds writes during its checkpoint, or hands over.
                if not any(call(leader, "Txn", bulk) == OK for _ in range(5)):
                    raise RuntimeError("a bulk write fails")

        each(range(2), write)
        cli(leader, "limits", "--txn-ops", "128")

    def fill(self) -> None:
        self.cluster.set_speed(UNLIMITED)
        self.cluster.start()
        self.overwrite(1)
        leader = self.cluster.leader()
        for number in range(22):
            self.expect("the largest value", OK, call(leader, "Put", put(b"large%d" % number, 3 * MIB // 2)))
        usage = json.loads(cli(leader, "limits", "-o", "json"))["usage"]
        percent = 100 * int(usage["index_bytes"]) / int(usage["max_index_bytes"])
        self.session.record(self.cluster, f"{self.title}: points below 90% full", max(0, 90 - percent), at_most=1)

    def catch_up(self) -> None:
        """A follower writes a checkpoint while it applies the overwrites that it has missed."""
        follower = self.cluster.follower()
        self.cluster.set_speed(UNLIMITED)
        each(self.cluster.nodes, lambda node: cli(node, "snapshot"))
        follower.stop()
        self.overwrite(2)
        self.cluster.set_speed(self.speed)
        follower.start()
        # It would fall due by itself only after three times as many writes.
        seconds_until(lambda: follower.metrics() or not follower.is_running(), 120)
        cli(follower, "snapshot")

    def oversized_transactions(self) -> None:
        node = self.cluster.leader()
        self.expect("kv-cli txn", "the limit is 128", cli(node, "txn", text="get a\n" * 500_000))
        self.expect("etcd's Txn", TOO_MANY_OPERATIONS, call(node, "Txn", then(1, field(1, b"a")) * 590_000))
        self.expect("JSON", TOO_MANY_OPERATIONS, post(node, "/v3/kv/txn", {"success": [dict[str, str]()] * 1_000_000}))
        unknown_fields = b"".join(field(number, 0) for number in range(100, 800_000))
        self.expect("unknown fields", OK, call(node, "Range", field(1, b"a") + unknown_fields))

    def hung_followers(self) -> None:
        """Clients retry their puts while nothing commits."""
        leader = self.cluster.leader()
        seconds = 12
        for node in self.cluster.nodes:
            if node is not leader:
                node.host.disk.ask("stall", 1000 * seconds)
        end = time.monotonic() + seconds

        def retry(client: int) -> None:
            while time.monotonic() < end:
                call(leader, "Put", put(b"retried%d" % client, 500_000), "300m")

        each(range(16), retry)

    def many_connections(self) -> None:
        leader = self.cluster.leader()
        with idle_connections(leader, CONNECTIONS):
            self.expect("a further client", "capacity limit reached", post(leader, "/v1/get", {"key": "a"}))

    def largest_requests(self) -> None:
        node = self.cluster.leader()
        data = keys(b"k%d" % VALUE_BYTES)
        only_keys = data + field(8, 1)
        nested = then(1, field(1, b"a")) * 31
        two_values = b"".join(then(2, put(b"%d" % number * (64 << 10), 3 * MIB // 2)) for number in range(2))
        for what, method, request, expected in (
            ("all keys", "Range", data, OK),
            ("all keys, without values", "Range", only_keys, OK),
            ("all keys, sorted", "Range", only_keys + field(5, 2) + field(6, 3), OK),
            ("all keys, four times", "Txn", then(1, only_keys) * 4, OK),
            ("1,024 operations", "Txn", then(4, nested) * 32, OK),
            ("4,032 KiB", "Txn", two_values + then(2, put(b"rest", 828 << 10)), OK),
            ("15 MiB of values", "Txn", self.comparison_of(10), OK),
        ):
            self.expect(what, expected, call(node, method, request))
        call(node, "Txn", self.comparison_of(21))
        self.expect("3 MiB of JSON", "header", post(node, "/v3/kv/put", {"key": "eA==", "value": "A" * 2 * MIB}))
        self.largest_transaction(node)

    @staticmethod
    def comparison_of(values: int) -> bytes:
        """A small heap may refuse the most that the limit allows, which is 21 of these values."""
        return b"".join(unless_value(b"large%d" % number) for number in range(values)) + then(2, put(b"x", 1))

    def largest_transaction(self, node: Node) -> None:
        """With the highest --txn-ops, creates 131,072 keys in the largest steps that fit, and deletes them at once."""
        cli(node, "limits", "--txn-ops", "65536")
        created, count = 0, 65_536
        while created < 131_072 and count > 128:
            puts = b"".join(
                then(2, put(b"t%x" % number, 0)) for number in range(created, min(131_072, created + count))
            )
            outcome = call(node, "Txn", puts)
            if TOO_MANY_OPERATIONS in outcome:
                count = count * 7 // 8
            elif outcome == OK:
                created += count
            else:
                self.expect("the largest transaction", "database space exceeded", outcome)
                break
        self.expect("the largest delete", OK, call(node, "DeleteRange", keys(b"t") + field(3, 1)))
        cli(node, "limits", "--txn-ops", "128")

    def everything(self) -> None:
        """The other loads, while all nodes write checkpoints and the store is overwritten."""
        leader = self.cluster.leader()
        done = threading.Event()

        def until_done(job: Callable[[], object]) -> None:
            while not done.is_set() and all(node.is_running() for node in self.cluster.nodes):
                job()

        def others() -> None:
            wrong = len(self.wrong)
            try:
                together(self.hung_followers, self.oversized_transactions)
                self.largest_requests()
            finally:
                done.set()
                # Under this load, a request may also be refused or time out.
                del self.wrong[wrong:]

        # The node with the connections has no room for the other clients.
        with idle_connections(self.cluster.follower(), CONNECTIONS):
            puts = partial(leader.load, "fill", 10, size=VALUE_BYTES, keys=self.keys, in_flight=1000)
            checkpoints = [partial(until_done, partial(cli, node, "snapshot")) for node in self.cluster.nodes]
            together(others, partial(until_done, puts), *checkpoints)

    def have_equal_states(self) -> bool:
        hashes = [node.post("/v3/maintenance/hash", {}) for node in self.cluster.nodes]
        return all(hashes) and len({(it["header"]["revision"], it["hash"]) for it in hashes}) == 1

    def run(self, mb_per_second: int) -> None:
        self.title = f"{self.heap_mib} MiB, {mb_per_second} MB/s"
        self.speed = GP3._replace(mb_per_second=mb_per_second)
        chosen = rows(self.heap_mib, mb_per_second)
        for name in self.session.chosen(chosen):
            if not ABORTED.is_set():
                self.apply(name, partial(chosen[name], self))
        self.session.record(self.cluster, f"{self.title}: wrong responses", len(self.wrong), at_most=0)

    def apply(self, name: str, load: Callable[[], None]) -> None:
        begin = time.monotonic()
        self.cluster.set_speed(self.speed)
        try:
            load()
        except (RuntimeError, subprocess.CalledProcessError) as failure:
            self.expect(name, OK, str(failure))
        waited = seconds_until(lambda: self.ended() or self.have_equal_states(), 300)
        self.session.record(self.cluster, f"{name}: seconds", time.monotonic() - begin)
        self.session.record(self.cluster, f"{name}: nodes that ended", len(self.ended()), at_most=0)
        self.session.record(self.cluster, f"{name}: unequal states", waited > 300, at_most=0)
        self.cluster.set_speed(UNLIMITED)
        for node in [] if ABORTED.is_set() else self.ended():
            node.start()
        seconds_until(lambda: self.ended() or self.have_equal_states(), 120)

    def ended(self) -> list[Node]:
        return [node for node in self.cluster.nodes if not node.is_running()]


def paused_followers(session: Session, system: System, title: str) -> None:
    """Both followers of a half-full store write a checkpoint that takes 90 s, and the leader is stopped.

    Overwrites of hot keys must not pause them. Overwrites of all keys do, and the new leader must still renew a lease.
    """
    library = session.work / "slow_checkpoint.so"
    source = Path(__file__).with_name("slow_checkpoint.c")
    subprocess.run(["gcc", "-shared", "-fPIC", "-o", library, source], check=True)
    with session.cluster(system) as cluster:
        store = FullCluster(session, cluster, 128)
        store.keys = int(store.keys * 0.5 / FULL)
        cluster.environment["LD_PRELOAD"] = str(library)
        cluster.set_speed(UNLIMITED)
        cluster.start()
        store.overwrite(1)
        leader = cluster.leader()
        followers = [node for node in cluster.nodes if node is not leader]
        lease = {"ID": leader.post("/v3/lease/grant", {"TTL": 600})["ID"]}

        def without_reads() -> int:
            return sum(each(followers, lambda node: seconds_until(node.serves, 3) > 3))

        def renews() -> bool:
            return any("result" in node.post("/v3/lease/keepalive", lease, timeout=2) for node in followers)

        each(followers, lambda node: cli(node, "--timeout=2s", "snapshot"))
        leader.load("put", size=VALUE_BYTES, keys=1024, in_flight=1000, count=store.keys)
        session.record(cluster, f"{title}: without reads after hot keys", without_reads(), at_most=0)
        store.overwrite(1)
        session.record(cluster, f"{title}: with reads after all keys", 2 - without_reads(), at_most=0)
        leader.stop(signal.SIGTERM)
        session.record(cluster, f"{title}: seconds without renewals", seconds_until(renews, 30), at_most=20)
        session.record(cluster, f"{title}: nodes that ended", len(store.ended()) - 1, at_most=0)


def rows(heap_mib: int, mb_per_second: int) -> dict[str, Callable[[FullCluster], None]]:
    loads = (
        *(FullCluster.catch_up, FullCluster.oversized_transactions, FullCluster.hung_followers),
        *(FullCluster.many_connections, FullCluster.largest_requests, FullCluster.everything),
    )
    return {f"{heap_mib} MiB, {mb_per_second} MB/s: {load.__name__.replace('_', ' ')}": load for load in loads}


@contextlib.contextmanager
def crowded_node(
    session: Session, system: System, share: float, clients: int
) -> Generator[tuple[FullCluster, Driver, Reports]]:
    """One node of 256 MiB whose key index is full to this share. It has a full history, and these Go clients."""
    with session.cluster(system, size=1) as cluster, contextlib.ExitStack() as undo:
        full = FullCluster(session, cluster, 256)
        full.keys = int(full.keys / FULL * share)
        cluster.set_speed(UNLIMITED)
        cluster.start()
        full.overwrite(2)
        reports = Reports()
        go = start_driver(undo, cluster, {"crowd": reports}, "go", GO_CLIENT)
        go.ask("connect", "127.0.0.1:2379", clients)
        yield full, go, reports


def busy_clients(session: Session, system: System, title: str) -> None:
    """Clients that were admitted stay when they become busy, and when idle ones take all other places."""
    with crowded_node(session, system, 0.5, 2000) as (full, go, reports):
        [node] = full.cluster.nodes
        for _ in range(4):
            go.ask("get", 16)
        with idle_connections(node, CONNECTIONS):
            go.ask("get", 1)
            backup = cli(node, "backup", str(node.host.home / "backup"))
        for name, count in (
            ("failed gets", len(reports.of["failed"])),
            ("dismissals", node.log().count("closed the newest connections")),
            ("failed backups", "has the state at index" not in backup),
            ("nodes that ended", len(full.ended())),
        ):
            session.record(full.cluster, f"{title}: {name}", count, at_most=0)


def missed_events(node: Node, reports: Reports, kind: str = "watching") -> int:
    """Puts a value, which each stream with that report must deliver to its four watches."""
    expected = Counter({stream: 4 for _, stream in reports.of[kind]})

    def missing() -> int:
        return (expected - Counter(stream for _, stream in reports.of["event-1"])).total()

    call(node, "Put", put(b"quiet", 1))
    seconds_until(lambda: not missing(), 30)
    return missing()


def watches_with_room(full: FullCluster, reports: Reports, wanted: int) -> int:
    """Deletes 80,000 keys, and counts the watches that get in. Each must deliver a later put, or report COMPACTED.

    That is right for a watch that has missed a put while it waited, once the deletes have pushed it out of the history.
    """
    [node] = full.cluster.nodes
    for ten_thousands in range(8):
        call(node, "DeleteRange", keys(b"k%d/%08d" % (VALUE_BYTES, ten_thousands)))

    def answered(size: int) -> int:
        return len(reports.of[f"event-{size}"]) + len(reports.of["compacted"])

    def delivers(size: int) -> bool:
        call(node, "Put", put(b"quiet", size))
        return seconds_until(lambda: answered(size) >= wanted, 5) < 5

    # A watch that gets in after a put does not deliver it.
    return answered(next(filter(delivers, range(2, 14)), 13))


def quiet_watches(share: float, session: Session, system: System, title: str) -> None:
    """Clients want 32,000 watches on 8,000 streams. Then the store is overwritten during slow checkpoints.

    A full store gets 1,000 streams more. Those without room retry meanwhile, and get in once keys are deleted.
    """
    with crowded_node(session, system, share, 1000) as (full, go, reports):
        [node] = full.cluster.nodes
        streams = 8 if share < FULL else 9
        go.ask("watch-quietly", streams, 4)

        def waiting() -> int:
            return 1000 * streams - len(reports.of["watching"])

        seconds_until(lambda: not waiting(), 10)
        full.cluster.set_speed(GP3._replace(mb_per_second=20))
        puts = partial(node.load, "put", 30, size=VALUE_BYTES, keys=full.keys, rate=3000)
        written = together(puts, partial(cli, node, "snapshot"))[0]
        assert isinstance(written, Result)
        go.ask("get", 1)
        # A stream that has retried may have created each watch once, and still lack room for all four.
        kind = "watching" if share < FULL else "admitted"
        missed, retrying = missed_events(node, reports, kind), waiting()
        collections = [cause for cause, _ in node.pauses() if cause.startswith("Full")]
        working = watches_with_room(full, reports, 32_000) if retrying else 32_000 - missed
        session.record(full.cluster, f"{title}: watches", 4 * len(reports.of[kind]))
        session.record(full.cluster, f"{title}: puts", written.ok)
        session.record(full.cluster, f"{title}: p99 of puts, ms", written.p99_ms)
        compacted = [stream for _, stream in reports.of["compacted"]]
        lost = {stream for _, stream in reports.of[kind]}.intersection(compacted)
        for name, count, at_most in (
            # At least half of the waiting watches must deliver.
            ("watches that waited beyond the history", len(compacted), 2 * retrying),
            ("other watches that ended", len(reports.of["ended"]) + len(lost), 0),
            ("retrying streams", retrying, 0 if share < FULL else 6000),
            ("retrying streams fewer than 2,000", 0 if share < FULL else max(0, 2000 - retrying), 0),
            ("watches short of 32,000 in the end", max(0, 32_000 - working), 0),
            ("missed events", missed, 0),
            ("failed calls", written.failed + len(reports.of["failed"]), 0),
            ("full collections", len(collections), 40),
            ("nodes that ended", len(full.ended()), 0),
        ):
            session.record(full.cluster, f"{title}: {name}", count, at_most=at_most)


def outgrown_watches(session: Session, system: System, title: str) -> None:
    """The data grows into the heap of 30,000 watches. The node warns before it runs short, and keeps them."""
    with crowded_node(session, system, 0.01, 1500) as (full, go, reports):
        [node] = full.cluster.nodes
        go.ask("watch-quietly", 5, 4)
        seconds_until(lambda: len(reports.of["watching"]) == 7500, 30)

        def warns() -> bool:
            return "raise KV_HEAP" in cli(node, "status") and "more watches and streams" in node.log()

        percent = 1
        while percent < 97 and not (percent > 70 and warns()):
            names = [b"%04d/%012d" % (percent, number) for number in range(2 * full.keys)]
            for first in range(0, len(names), 128):
                puts = b"".join(then(2, put(name, VALUE_BYTES)) for name in names[first : first + 128])
                full.expect("a write", OK, call(node, "Txn", puts))
            percent += 2
        collections = [cause for cause, _ in node.pauses() if cause.startswith("Full")]
        session.record(full.cluster, f"{title}: percent full at the warning", percent, at_most=94)
        session.record(full.cluster, f"{title}: full collections until then", len(collections), at_most=40)
        session.record(full.cluster, f"{title}: failed writes", len(full.wrong), at_most=0)
        session.record(full.cluster, f"{title}: streams that were refused", 7500 - len(reports.of["watching"]), 0)
        session.record(full.cluster, f"{title}: missed events", missed_events(node, reports), at_most=0)
        session.record(full.cluster, f"{title}: nodes that ended", len(full.ended()), at_most=0)


def stalled_watchers(session: Session, system: System, title: str) -> None:
    """300 watchers stop reading a key that gets 200 KB five times a second. Another client gets that key."""
    with crowded_node(session, system, 0.01, 300) as (full, go, reports):
        [node] = full.cluster.nodes
        go.ask("watch-quietly", 1, 1)
        seconds_until(lambda: len(reports.of["watching"]) == 300, 30)
        go.process.send_signal(signal.SIGSTOP)
        slowest, failed = 0.0, 0
        for _ in range(50):
            failed += call(node, "Put", put(b"quiet", 200_000)) != OK
            begin = time.monotonic()
            failed += call(node, "Range", field(1, b"quiet")) != OK
            slowest = max(slowest, time.monotonic() - begin)
            time.sleep(0.2)
        go.process.send_signal(signal.SIGCONT)
        seconds_until(lambda: len(reports.of["event-200000"]) >= 50 * 300, 60)
        session.record(full.cluster, f"{title}: slowest get, s", slowest, at_most=5)
        session.record(full.cluster, f"{title}: failed calls", failed, at_most=0)
        session.record(full.cluster, f"{title}: missed events", 50 * 300 - len(reports.of["event-200000"]), at_most=0)
        session.record(full.cluster, f"{title}: nodes that ended", len(full.ended()), at_most=0)


# Each of these has a cluster of its own.
SCENARIOS: dict[str, Callable[[Session, System, str], None]] = {
    "half full: busy clients": busy_clients,
    "half full: quiet watches": partial(quiet_watches, 0.5),
    "90% full: quiet watches": partial(quiet_watches, FULL),
    "growing store: quiet watches": outgrown_watches,
    "stalled watchers": stalled_watchers,
    "128 MiB: paused followers": paused_followers,
}


def heap(session: Session) -> None:
    """Full and half-full stores: a catch-up, huge requests, hung followers, many clients. No node may end."""
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))

    def run(system: System, heap_mib: int) -> None:
        if session.chosen(rows(heap_mib, MB_PER_SECOND[heap_mib])):
            with session.cluster(system) as cluster:
                full = FullCluster(session, cluster, heap_mib)
                full.fill()
                full.run(MB_PER_SECOND[heap_mib])

    for system in session.systems:
        for title in session.chosen(SCENARIOS):
            SCENARIOS[title](session, system, title)
        # One cluster has the CPU while the other waits for its volumes.
        with ThreadPoolExecutor(2) as pool:
            try:
                list(pool.map(partial(run, system), MB_PER_SECOND))
            except BaseException:
                ABORTED.set()
                raise
