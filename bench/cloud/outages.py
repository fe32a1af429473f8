"""Cases that show what real clients notice when one node fails or stops. All systems run at the same time."""

import contextlib
import os
import signal
import time
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from applications import CLIENT_PORT, ETCD_CLIENTS, KV_CLIENTS, PORT, Applications, Damage
from cluster import ZONES_MS, Cluster, Node, each, seconds_until
from session import THIS_TREE, Session, markdown
from steadiness import busy_threads

OPTIONS = ("--client-port", str(CLIENT_PORT))
FAULTS = ("stopped", "killed", "frozen", "machine lost", "cut off", "disk hung", "disk full")
# Longer than a lock's TTL.
FAULT_SECONDS = 12
PROMISED_SECONDS = 5
# Twenty stops in the default of three rounds.
STOPS_PER_ROUND = 20 / 3
STOP_ROWS = ("client port", "150 ms", "--port", "TLS", "busy machine")


class Table:
    """The damage to each system's clients, added up over the rounds."""

    def __init__(self, session: Session, rows: list[str], clients: tuple[str, ...]) -> None:
        self.session = session
        self.columns = [
            (system.label, client)
            for system in session.systems
            for client in (ETCD_CLIENTS if system.is_etcd else clients)
        ]
        self.rows: dict[str, dict[tuple[str, str], list[Damage]]] = {row: defaultdict(list) for row in rows}

    def add(self, cluster: Cluster, row: str, damages: dict[str, Damage], *, is_planned: bool) -> None:
        for client, damage in damages.items():
            self.rows[row][cluster.system.label, client].append(damage)
            is_ours = client in KV_CLIENTS
            record = partial(self.session.record, cluster)
            for name, count in zip(("failed calls", "lost locks", "missed events"), damage, strict=False):
                record(f"{row}, {client}: {name}", count, 0 if is_ours or is_planned else None)
            record(f"{row}, {client}: longest pause, s", damage.pause_seconds, PROMISED_SECONDS if is_ours else None)

    def _cell(self, row: str, label: str, client: str) -> str:
        *counts, pause = Damage.total(self.rows[row][label, client])
        text = f"{pause:.1f} ({'/'.join(map(str, counts))})" if any(counts) else f"{pause:.1f}"
        on_etcd = self.rows[row].get(("etcd", client))
        is_worse = on_etcd and any(ours > its for ours, its in zip(counts, Damage.total(on_etcd), strict=False))
        return f"**{text}**" if is_worse else text

    def __str__(self) -> str:
        titles = [client if label == THIS_TREE else f"{client} on {label}" for label, client in self.columns]
        rows = ([row, *(self._cell(row, *column) for column in self.columns)] for row in self.rows)
        legend = "The longest pause in seconds (failed calls/lost locks/missed events). Bold: a count exceeds etcd's."
        return f"{markdown(['', *titles], *rows)}\n\n{legend}"


def await_ready(node: Node, *options: str) -> None:
    """Restarts the node if it has ended. etcd does that on a full disk."""
    if not node.is_running():
        node.start(*OPTIONS, *options)
    if seconds_until(node.is_ready, 180) > 180:
        raise RuntimeError(f"node {node.id} of {node.cluster.name} is not ready")


def await_health(cluster: Cluster) -> None:
    if seconds_until(lambda: all(map(Node.is_healthy, cluster.founders)), 60) > 60:
        raise RuntimeError(f"{cluster.name} does not recover")


def fill_volume(node: Node) -> None:
    with (node.host.volume / "filler").open("ab") as filler:
        for size in 1 << 30, 1 << 24, 1 << 18, 1 << 12:
            with contextlib.suppress(OSError):
                while True:
                    os.posix_fallocate(filler.fileno(), os.fstat(filler.fileno()).st_size, size)


def first_failed_read(node: Node, goes_on: Callable[[], bool]) -> float | None:
    """Returns the time at which it began."""
    while goes_on():
        began = time.monotonic()
        if not node.serves():
            return began
        time.sleep(0.05)
    return None


def write_until_reads_stop(node: Node) -> float:
    """Keeps the node's volume full while the cluster writes. Returns the time at which its reads stopped."""
    writer = next(other for other in node.cluster.founders if other is not node)
    deadline = time.monotonic() + 120
    with ThreadPoolExecutor(1) as pool:
        reads = pool.submit(first_failed_read, node, lambda: time.monotonic() < deadline)
        while not reads.done():
            fill_volume(node)
            writer.load("put", 5, size=10**6, keys=2, count=2)
    if not (stopped := reads.result()):
        raise RuntimeError(f"node {node.id} of {node.cluster.name} still reads with a full disk")
    return stopped


def inject(fault: str, node: Node, heal: contextlib.ExitStack) -> float:
    """Returns the time at which the fault began. That of a disk begins when the node's reads stop, if they do."""
    cluster, process, began = node.cluster, node.process, time.monotonic()
    assert process
    heal.callback(cluster.set_network, ZONES_MS)
    match fault:
        case "stopped":
            node.stop(signal.SIGTERM)
        case "killed":
            node.stop()
        case "frozen":
            process.send_signal(signal.SIGSTOP)
            heal.callback(process.send_signal, signal.SIGCONT)
        case "machine lost":
            cluster.set_distance(node, ZONES_MS, 100)
            node.stop()
        case "cut off":
            for peer in cluster.founders:
                cluster.set_path(node, peer, ZONES_MS, 100)
        case "disk hung":
            node.host.disk.ask("stall", FAULT_SECONDS * 1000)
            return first_failed_read(node, lambda: time.monotonic() < began + FAULT_SECONDS) or began
        case _:
            heal.callback((node.host.volume / "filler").unlink)
            return write_until_reads_stop(node)
    return began


def suffer(table: Table, applications: Applications, row: str) -> None:
    cluster, session = applications.cluster, table.session
    role, fault = row.split(": ")
    await_health(cluster)
    applications.open(writers=1)
    node = cluster.leader() if role == "leader" else cluster.follower()
    print(f"{cluster.system.label}: {row}: node {node.id}, at {time.strftime('%T')}", flush=True)
    with contextlib.ExitStack() as heal:
        began = applications.in_burst(partial(inject, fault, node, heal))
        time.sleep(max(0, began + FAULT_SECONDS - time.monotonic()))
    each(cluster.founders, await_ready)
    damages = applications.close()
    table.add(cluster, row, damages, is_planned=fault == "stopped")
    for client in ETCD_CLIENTS if fault.startswith("disk") else ():
        late = sum(reports.failures_after(began + PROMISED_SECONDS) for reports in applications.by_client[client])
        late += damages[client].lost_locks + damages[client].missed_events
        session.record(cluster, f"{row}, {client}: failures after {PROMISED_SECONDS} s", late, at_most=0)


def faults(session: Session) -> str:
    """What kv-client, etcd's Go client and jetcd notice of seven faults of the leader, and of a follower."""
    rows = session.chosen(f"{role}: {fault}" for fault in FAULTS for role in ("leader", "follower"))
    table = Table(session, rows, KV_CLIENTS + ETCD_CLIENTS)

    def run(cluster: Cluster) -> None:
        with contextlib.ExitStack() as undo:
            each(cluster.founders, await_ready)
            applications = Applications(undo, cluster, KV_CLIENTS + ETCD_CLIENTS)
            for row in rows * session.rounds:
                suffer(table, applications, row)

    with session.clusters(*OPTIONS, spare=1) as clusters:
        each(clusters, run)
    return str(table)


def stops(session: Session) -> str:
    """20 planned stops under etcd's Go client and jetcd: also at 150 ms, on --port, with TLS, and on a busy machine."""
    rows = session.chosen(STOP_ROWS)
    table = Table(session, rows, ETCD_CLIENTS)

    def run(row: str, cluster: Cluster) -> None:
        with contextlib.ExitStack() as undo:
            each(cluster.founders, await_ready)
            cluster.set_network(150 if row == "150 ms" else ZONES_MS)
            applications = Applications(undo, cluster, ETCD_CLIENTS)
            applications.open(writers=4, port=PORT if row == "--port" else CLIENT_PORT)
            for number in range(round(STOPS_PER_ROUND * session.rounds)):
                node = cluster.founders[number % len(cluster.founders)]
                with busy_threads(cluster, 12 if row == "busy machine" else 0):
                    applications.in_burst(partial(node.stop, signal.SIGTERM))
                await_ready(node)
            table.add(cluster, row, applications.close(), is_planned=True)

    for row in rows:
        with session.clusters(*OPTIONS, spare=1, tls=row == "TLS") as clusters:
            each(clusters, partial(run, row))
    return str(table)
