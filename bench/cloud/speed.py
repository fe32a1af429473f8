"""Cases that measure speed. The systems take turns, on clusters that stay up."""

import signal
import time
from collections.abc import Callable
from functools import partial

from cluster import ZONES_MS, Cluster, Node, Result, each, together
from hardware import GP3, SMALL, UNLIMITED, Speed
from session import Session

PAGE_BYTES = 4096

# An fsync takes far longer than a round trip, so a read that waits for one stands out.
NEAR_MS = 0.3
SLOW_FSYNC = GP3._replace(latency_ms=10)


def warm_up(cluster: Cluster) -> None:
    """Lets the JIT compiler do the most urgent part of its work.

    Warm up all clusters at once: one that has then to wait for another stays a fifth slower in small puts.
    """
    seconds = 3 if cluster.system.is_etcd else 35
    together(
        *[partial(node.load, "put", seconds, in_flight=16) for node in cluster.founders],
        *[partial(node.load, "get", seconds, in_flight=2) for node in cluster.founders],
        partial(cluster.follower().load, "watch", seconds / 3),
    )


def succeeded(result: Result) -> Result:
    if result.failed or not result.ok:
        raise RuntimeError(f"a load failed: {result}")
    return result


def warm(session: Session) -> None:
    """One put at a time, and 256 puts or gets in flight, on the leader."""
    with session.clusters() as clusters:
        each(clusters, warm_up)
        for cluster in [*session.in_turns(clusters)] * 2:
            leader, cpu = cluster.leader(), cluster.cpu_seconds()
            puts = succeeded(leader.load("put", 2))
            session.record(cluster, "one put in flight, p50 ms", puts.p50_ms)
            session.record(cluster, "one put in flight, CPU ms", (cluster.cpu_seconds() - cpu) * 1000 / puts.ok)
            for operation in "put", "get":
                result = succeeded(leader.load(operation, 2, in_flight=256))
                session.record(cluster, f"{operation}s/s, 256 in flight", result.per_second)


def follower(session: Session) -> None:
    """What two of three clients see, across zones, across regions, and on slow disks."""
    with session.clusters() as clusters:
        each(clusters, warm_up)
        for round_trip in ZONES_MS, 70:
            for cluster in session.in_turns(clusters):
                cluster.set_network(round_trip)
                leader, node = cluster.leader(), cluster.follower()
                for role, target in ("the leader", leader), ("a follower", node):
                    for operation in "put", "get":
                        result = succeeded(target.load(operation, 2 if operation == "put" else 1))
                        session.record(cluster, f"{round_trip} ms: {operation} on {role}, p50 ms", result.p50_ms)
                for role, target in ("the leader", leader), ("a follower", node):
                    gets, _ = together(partial(target.load, "get", 2), partial(leader.load, "put", 2, rate=200))
                    name = f"{round_trip} ms: get on {role} beside 200 puts/s, p50 ms"
                    session.record(cluster, name, succeeded(gets).p50_ms)
                events, _ = together(partial(node.load, "watch", 4), partial(leader.load, "put", 4, rate=10))
                session.record(cluster, f"{round_trip} ms: event on a follower, p50 ms", succeeded(events).p50_ms)
        for cluster in session.in_turns(clusters):
            result = succeeded(cluster.follower().load("put", 5, in_flight=1000))
            session.record(cluster, "70 ms: puts/s through a follower, 1,000 in flight", result.per_second)
        for cluster in session.in_turns(clusters):
            cluster.set_network(NEAR_MS)
            cluster.set_speed(SLOW_FSYNC)
            puts = partial(cluster.leader().load, "put", 4, rate=500)
            gets, _ = together(partial(cluster.follower().load, "get", 4, rate=200), puts)
            name = "10 ms per I/O: get on a follower beside 500 puts/s, p99 ms"
            session.record(cluster, name, succeeded(gets).p99_ms)


def zones(session: Session) -> None:
    """Three zones and mutual TLS, with clients on all nodes, on two kinds of volume."""

    def on_all_nodes(cluster: Cluster, load: Callable[[Node], Result]) -> list[Result]:
        return [succeeded(result) for result in each(cluster.founders, load)]

    with session.clusters(tls=True) as clusters:
        each(clusters, warm_up)
        for volume, speed in ("gp3", GP3), ("small volume", SMALL):
            for cluster in session.in_turns(clusters):
                cluster.set_speed(speed)
                results = on_all_nodes(cluster, lambda node: node.load("put", 4, rate=50))
                session.record(cluster, f"{volume}: 150 puts/s, p50 ms", max(it.p50_ms for it in results))
                loads = [("put", 256), ("put", PAGE_BYTES)] + [("get", 256)] * (speed == GP3)
                for operation, size in loads:
                    load = partial(Node.load, operation=operation, seconds=3, size=size, in_flight=64)
                    total = sum(result.per_second for result in on_all_nodes(cluster, load))
                    session.record(cluster, f"{volume}: {operation}s/s of {size} bytes, 192 in flight", total)


def fill(cluster: Cluster, keys: int) -> None:
    """Stores values of 4 KiB, and overwrites other keys until a start no longer reads those as part of the log."""
    cluster.set_speed(UNLIMITED)
    leader = cluster.leader()
    succeeded(leader.load("fill", 1800, size=PAGE_BYTES, keys=keys, in_flight=128))
    if not cluster.system.is_etcd:
        succeeded(leader.load("put", size=65536, keys=1, count=5500, in_flight=32))
        cluster.drop_history()


def reboot(node: Node, speed: Speed) -> float:
    """Returns the seconds from the node's start until it serves."""
    node.host.set_speed(UNLIMITED)
    node.stop(signal.SIGTERM)
    node.host.drop_page_cache()
    node.host.set_speed(speed)
    begin = time.monotonic()
    node.start()
    node.await_serving()
    return time.monotonic() - begin


def record_cold_read(session: Session, node: Node, name: str, operation: str, keys: int, speed: Speed) -> None:
    """Counts from the node's start, because etcd reads its whole file before it serves."""
    start = reboot(node, speed)
    result = succeeded(node.load(operation, size=PAGE_BYTES, keys=keys))
    megabytes = keys * PAGE_BYTES / 1e6
    if result.mb < megabytes or (result.mb > megabytes * 1.1 and not node.system.is_etcd):
        raise RuntimeError(f"{name} should have {megabytes} MB: {result}")
    session.record(node.cluster, f"{name}, s from the start", start + result.seconds)
    session.record(node.cluster, f"{name}, s for the read alone", result.seconds)


def cold(session: Session) -> None:
    """One node restarts with an empty page cache, and reads 100 MB of values of 4 KiB."""
    keys = 25_000
    with session.clusters(size=1) as clusters:
        for cluster in clusters:
            fill(cluster, keys)
        for cluster in session.in_turns(clusters):
            [node] = cluster.nodes
            for name, operation in ("list", "list"), ("backup", "snapshot"):
                record_cold_read(session, node, name, operation, keys, GP3)
            reboot(node, GP3)
            gets = succeeded(node.load("get", 2, size=PAGE_BYTES, in_flight=64))
            session.record(cluster, "gets/s in the first 2 s, 64 in flight", gets.per_second)
            node.stop(signal.SIGTERM)


def large_backup(session: Session) -> None:
    """A cold backup of 2 GB, in a container of 1 GiB. Needs 6 GiB of free memory."""
    keys = 490_000
    for system in session.systems:
        with session.cluster(system, size=1) as cluster:
            cluster.nodes[0].host.limit_memory(1024)
            cluster.start()
            fill(cluster, keys)
            for _ in range(session.rounds):
                record_cold_read(session, cluster.nodes[0], "backup of 2 GB", "snapshot", keys, GP3)
