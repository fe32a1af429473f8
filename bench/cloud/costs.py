"""Cases that measure what a small put writes to the disk, and the memory of a node."""

import time
from functools import partial

from cluster import Cluster, each
from session import Session
from speed import PAGE_BYTES, succeeded

# etcd takes a snapshot after 10,000 entries.
PUTS = 10_200
PUTS_PER_SECOND = 10
KEYS = 1000


def record_wear(session: Session, cluster: Cluster) -> None:
    leader = cluster.leader()
    before = [node.host.written_bytes() for node in cluster.founders]
    puts = succeeded(leader.load("put", 2 * PUTS / PUTS_PER_SECOND, keys=KEYS, rate=PUTS_PER_SECOND, count=PUTS))
    if not cluster.system.is_etcd:
        # By itself, it would take one only after hours.
        leader.run_cli("--discover", "snapshot")
    most = max(node.host.written_bytes() - old for node, old in zip(cluster.founders, before, strict=True))
    session.record(cluster, "kB written to a node's volume per put", most / puts.ok / 1000)


def wear(session: Session) -> None:
    """The bytes that reach a disk for 10 small puts a second, with a snapshot. One run of 17 minutes."""
    with session.clusters() as clusters:
        each(clusters, partial(record_wear, session))


def record_footprint(session: Session, cluster: Cluster) -> None:
    def record(when: str) -> None:
        session.record(cluster, f"{when}, anonymous MiB", max(node.anonymous_mib() for node in cluster.founders))

    time.sleep(session.seconds * 0.3)
    record("empty and idle")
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
    for system in session.systems:
        with session.cluster(system, is_simulated=False) as cluster:
            cluster.start()
            record_footprint(session, cluster)
