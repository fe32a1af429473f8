"""Cases that measure speed. The systems take turns, on clusters that stay up."""

from collections.abc import Callable
from functools import partial

from cluster import ZONES_MS, Cluster, Node, Result, each, together
from hardware import GP3, SMALL
from session import Session

PAGE_BYTES = 4096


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
                session.record_rate(cluster, f"{operation}s/s, 256 in flight", result.per_second)


def follower(session: Session) -> None:
    """One request at a time on the leader and on a follower, across zones and across regions."""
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
                    session.record_rate(cluster, f"{volume}: {operation}s/s of {size} bytes, 192 in flight", total)
