"""What real clients notice of a node that is slow, against one that is cut off. All of them use --port."""

import contextlib
import os
import time
from collections.abc import Callable
from functools import partial

from applications import ONE_ENDPOINT, PORT, Applications
from cluster import Cluster, Node, each
from outages import await_health, await_ready, inject
from session import Session

CLIENTS = ("three addresses", "Go", ONE_ENDPOINT)
CORES = os.cpu_count() or 1
# Longer than a lock's TTL, after the last renewal that a node may still pass on.
FAULT_SECONDS = 15
Fault = Callable[[Node, contextlib.ExitStack], object]


def load_24_mb(cluster: Cluster) -> None:
    cluster.leader().load("put", FAULT_SECONDS, size=100_000, keys=10, count=240, in_flight=4)


def narrow_link(mb_per_second: float, node: Node, heal: contextlib.ExitStack) -> None:
    node.cluster.set_downlink(node, mb_per_second * 8)
    heal.callback(node.cluster.set_downlink, node, 0)
    load_24_mb(node.cluster)


def small_quota(node: Node, heal: contextlib.ExitStack) -> None:
    node.host.limit_cpu(0.1)
    heal.callback(node.host.limit_cpu, CORES)
    load_24_mb(node.cluster)


def hung_disk(node: Node, _: contextlib.ExitStack) -> None:
    node.host.disk.ask("stall", FAULT_SECONDS * 1000)


def firewall(side: str, node: Node, heal: contextlib.ExitStack) -> None:
    """Blocks only the connections that the node opens to its peers (dport), or those that they open (sport)."""
    for peer in node.cluster.founders:
        rule = f"to {peer.host.address} ipproto tcp {side} {PORT}-{PORT + 1} blackhole".split()
        node.host.run("ip", "rule", "add", *rule)
        heal.callback(node.host.run, "ip", "rule", "del", *rule)


SLOW: dict[str, Fault] = {
    "follower: link of 2 MB/s": partial(narrow_link, 2),
    "follower: link of 0.5 MB/s": partial(narrow_link, 0.5),
    "follower: 0.1 core": small_quota,
    "leader: disk hung": hung_disk,
}
CUT_OFF: dict[str, Fault] = {
    "follower: cut off": partial(inject, "cut off"),
    "follower: cannot reach its peers": partial(firewall, "dport"),
    "follower: cannot be reached": partial(firewall, "sport"),
}


def suffer(session: Session, applications: Applications, row: str) -> None:
    cluster = applications.cluster
    await_health(cluster)
    applications.open(writers=1, port=PORT)
    node = cluster.leader() if row.startswith("leader") else cluster.follower()
    with contextlib.ExitStack() as heal:
        began = time.monotonic()
        (SLOW | CUT_OFF)[row](node, heal)
        time.sleep(max(0, began + FAULT_SECONDS - time.monotonic()))
    each(cluster.founders, await_ready)
    for client, damage in applications.close().items():
        if row in SLOW or client != ONE_ENDPOINT:
            session.record(cluster, f"{row}, {client}: lost locks", damage.lost_locks, at_most=0)
            ended = sum(len(reports.of["ended"]) for reports in applications.by_client[client])
            session.record(
                cluster, f"{row}, {client}: ended watches and missed events", ended + damage.missed_events, 0
            )


def slow_node(session: Session) -> None:
    """A narrow link, a small quota or a hung disk costs no lock or watch. Nor does a cut, with other endpoints."""

    def run(applications: Applications) -> None:
        for row in session.chosen(SLOW | CUT_OFF) * session.rounds:
            suffer(session, applications, row)

    with contextlib.ExitStack() as undo:
        clusters = [undo.enter_context(session.cluster(system, spare=1)) for system in session.systems]
        for cluster in clusters:
            for node in cluster.founders:
                node.host.limit_cpu(CORES)
            each(cluster.founders, await_ready)
        each([Applications(undo, cluster, CLIENTS) for cluster in clusters], run)
