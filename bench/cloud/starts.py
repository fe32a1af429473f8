"""Cases that follow new processes from their first request: the tarball, with mutual TLS and requests to each node."""

import contextlib
import signal
import time
from functools import partial

from applications import GO_CLIENT, Reports, endpoints, start_driver
from cluster import Cluster, each, seconds_until
from outages import await_ready
from session import Session
from speed import warm_up

MINUTE = 60
RESTART_SECONDS = 15


def record_first_minute(session: Session, cluster: Cluster) -> None:
    """The p99 is the highest of three clients, each with 3,000 requests."""
    cpu, pauses = cluster.cpu_seconds(), [len(node.pauses()) for node in cluster.founders]
    results = each(cluster.founders, lambda node: node.load("put", MINUTE, rate=50))
    record = partial(session.record, cluster)
    record("first minute: failed puts", sum(result.failed for result in results))
    record("first minute: 150 puts/s, p50 ms", max(it.p50_ms for it in results))
    record("first minute: 150 puts/s, p99 ms", max(it.p99_ms for it in results))
    record("first minute: 150 puts/s, p99 of the first 5 s, ms", max(it.early_p99_ms for it in results))
    record("first minute: 150 puts/s, p99 of the other 55 s, ms", max(it.later_p99_ms for it in results))
    record("first minute: 150 puts/s, CPU ms per s", (cluster.cpu_seconds() - cpu) * 1000 / MINUTE)
    if not cluster.system.is_etcd:
        new = [pause for node, old in zip(cluster.founders, pauses, strict=True) for pause in node.pauses()[old:]]
        record("first minute: 150 puts/s, GC pauses, ms per minute", sum(ms for _, ms in new))
        record("first minute: 150 puts/s, forced collections", sum("Periodic" in cause for cause, _ in new))


def record_return_of_quorum(session: Session, cluster: Cluster) -> None:
    """The survivor cannot serve a read before the restarted node votes."""
    survivor, restarted, _ = cluster.founders
    for node in cluster.founders[1:]:
        node.stop(signal.SIGTERM)
    restarted.start()
    session.record(cluster, "from a restart until the quorum is back, s", seconds_until(survivor.serves, MINUTE))


def quiet_start(session: Session) -> None:
    """The first minute of light load, and then a restart."""
    session.install_tarballs()
    for system in session.in_turns(session.systems):
        with session.cluster(system, tls=True) as cluster:
            cluster.start()
            record_first_minute(session, cluster)
            record_return_of_quorum(session, cluster)


def restarts(session: Session) -> None:
    """150 puts/s of etcd's Go client through a rolling restart. The leader is last, so a cold node takes over."""
    session.install_tarballs()
    for system in session.in_turns(session.systems):
        with session.cluster(system, spare=1, tls=True) as cluster, contextlib.ExitStack() as undo:
            each(cluster.founders, await_ready)
            warm_up(cluster)
            reports, leader = Reports(), cluster.leader()
            client = start_driver(undo, cluster, {"crowd": reports}, "go", GO_CLIENT)
            client.ask("pace", endpoints(cluster), 150)
            for node in sorted(cluster.founders, key=lambda node: node is leader):
                began = time.monotonic()
                node.stop(signal.SIGTERM)
                await_ready(node)
                time.sleep(max(0, began + RESTART_SECONDS - time.monotonic()))
            client.ask("finish")
            millis = sorted(float(detail.split()[0]) for _, detail in reports.of["took"])
            for name, percent in ("p50", 50), ("p99", 99), ("longest put", 100):
                session.record(cluster, f"rolling restart: {name}, ms", millis[(len(millis) - 1) * percent // 100])
            session.record(cluster, "rolling restart: failed puts", len(reports.of["failed"]), at_most=0)
