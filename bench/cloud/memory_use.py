"""The case that measures the memory of a node."""

import threading
import time
from functools import partial

from cluster import Cluster, each
from session import Session
from speed import PAGE_BYTES, succeeded


def record_footprint(session: Session, one_load: threading.Lock, cluster: Cluster) -> None:
    def record(when: str) -> None:
        session.record(cluster, f"{when}, anonymous MiB", max(node.anonymous_mib() for node in cluster.founders))

    time.sleep(session.seconds * 0.3)
    record("empty and idle")
    with one_load:
        leader = cluster.leader()
        succeeded(leader.load("fill", size=PAGE_BYTES, in_flight=64))
        for _ in range(3):
            succeeded(leader.load("put", session.seconds / 30, size=PAGE_BYTES, rate=1500))
            record("100 MB under 1,500 updates/s")
            cluster.compact()
    time.sleep(session.seconds * 0.4)
    record("after the updates")


def footprint(session: Session) -> None:
    """The largest node's memory: idle for 90 s, under updates of 4 KiB with compactions, and two minutes later."""
    with session.clusters(is_simulated=False) as clusters:
        each(clusters, partial(record_footprint, session, threading.Lock()))
