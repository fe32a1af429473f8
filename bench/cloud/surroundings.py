"""Failover in bad surroundings. Unlike the cases of outages.py, this one only has limits, and compares no systems."""

import base64
import contextlib
import itertools
import re
import signal
import threading
import time
from collections.abc import Generator
from functools import partial
from pathlib import Path

from applications import (
    CATCH_UP_SECONDS,
    CLIENT_PORT,
    GO_CLIENT,
    PAUSE_MS,
    PORT,
    PROXY_PORT,
    Damage,
    Reports,
    addresses,
    endpoints,
    java_command,
    on_spare_host,
    start_driver,
)
from cluster import Cluster, Node, debian_program, each, seconds_until, together
from hardware import Host, run
from outages import OPTIONS, await_health, await_ready, inject
from session import Session

ETCD_TIMEOUTS = ("--election-timeout-min-ms", "1000", "--election-timeout-max-ms", "2000")
# Keeps the load of many applications low.
CROWD_PAUSE_MS = 2000

FAULTS = ("stopped", "frozen", "machine lost")
# For so long, a Kubernetes Service lists a pod whose machine has failed.
FAULT_SECONDS = 40
# Each has two clients. A third of those is on the failed node, and one in 27 then draws it three more times.
BALANCED_APPLICATIONS = 30
# Just within the C library's timeout of 5 s.
SLOW_DNS_MS = 4000
THIN_MBIT, THIN_QUEUE_BYTES = 4, 100_000
LARGE_KEY, LARGE_BYTES = "large", 10**6
# Without its argument, `random` would draw two nodes, and take the one with fewer connections.
BALANCER = f"""
defaults
  mode tcp
  balance random(1)
  retries 0
  timeout connect 2m
  timeout client 1h
  timeout server 1h
listen raftkv
  bind 127.0.0.1:{PROXY_PORT}
"""

CUT_OFF_ROWS = {"cut off, default timeouts": (), "cut off, etcd's timeouts": ETCD_TIMEOUTS}
HOLDERS = 18
# Two TTLs.
CUT_OFF_SECONDS = 20

PAUSED_WATCH, PAUSE_SECONDS = "paused watch", 50

OUTAGE_WATCHES = 10
RETURN_SECONDS = 2


def resolve_on_loopback(work: Path) -> None:
    """Each host then asks its own name server. Only this process and its children see the mounts."""
    for name, text in ("resolv.conf", "nameserver 127.0.0.1\n"), ("nsswitch.conf", "hosts: files dns\n"):
        (work / name).write_text(text)
        run("mount", "--bind", work / name, f"/etc/{name}")


@contextlib.contextmanager
def name_server(cluster: Cluster, host: Host, *options: str) -> Generator[Path]:
    """Runs dnsmasq, and yields its log of queries."""
    name = f"dnsmasq-{host.number}"
    command = "dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --no-round-robin --log-queries"
    with on_spare_host(cluster, name, *command.split(), *options, host=host):
        if seconds_until(lambda: host.run("ss", "-Hlun", "sport = 53"), 10) > 10:
            raise RuntimeError(f"{name} of {cluster.name} does not listen")
        yield cluster.logs / f"{cluster.name}-{name}.log"


def zone(records: list[tuple[str, str]]) -> list[str]:
    return ["--local=/test/", *(f"--host-record={name},{address}" for name, address in records)]


def java_without_dns_cache(host: Host, *options: str) -> list[object]:
    properties = host.home / "java.security"
    properties.write_text("networkaddress.cache.ttl=0\nnetworkaddress.cache.negative.ttl=0\n")
    return java_command("Applications", f"-Djava.security.properties={properties}", *options)


class Group:
    """Applications in one process. kv-client shares its lookups within a JVM, so each surrounding needs its own."""

    def __init__(
        self, undo: contextlib.ExitStack, cluster: Cluster, title: str, host: Host, command: list[object]
    ) -> None:
        self.title = title
        self.host = host
        self.reports: dict[str, Reports] = {}
        self.prefix = re.sub(r"\W+", "-", title)
        self.numbers = itertools.count()
        self.driver = start_driver(undo, cluster, self.reports, self.prefix, *command, host=host)

    def open(self, places: list[str], *, writers: int = 1, pause_ms: int = PAUSE_MS, fetches: bool = False) -> None:
        """Starts an application for each list of endpoints."""
        self.driver.ask("pause", pause_ms)
        for place in places:
            name = f"{self.prefix}-{next(self.numbers)}"
            self.reports[name] = Reports()
            self.driver.ask("open", "kv-client", name, place, writers)  # clients.go ignores the library
            if fetches:
                self.driver.ask("fetch", name, LARGE_KEY)
        if seconds_until(lambda: all(map(Reports.is_working, self.reports.values())), 30) > 30:
            raise RuntimeError(f"the applications of '{self.title}' do not work")

    def close(self, begin: float) -> Damage:
        end = time.monotonic()
        self.driver.ask("finish")
        reports = list(self.reports.values())
        seconds_until(lambda: not any(map(Reports.missed_events, reports)), CATCH_UP_SECONDS)
        self.reports.clear()
        self.driver.ask("close")
        return Damage.total([it.damage(begin, end) for it in reports])


def narrow_links(node: Node, clients: list[Host]) -> None:
    """Limits what the node sends to each of these hosts. wire.c could only limit all that it sends."""

    def add(kind: str, arguments: str) -> None:
        node.host.run("tc", kind, "add", "dev", f"w{node.id}", *arguments.split())

    add("qdisc", "root handle 1: htb")
    for host in clients:
        add("class", f"parent 1: classid 1:{host.number} htb rate {THIN_MBIT}mbit")
        add("qdisc", f"parent 1:{host.number} bfifo limit {THIN_QUEUE_BYTES}")
        add("filter", f"parent 1: protocol ip u32 match ip dst {host.address} flowid 1:{host.number}")


def send_queues(node: Node, client: Host) -> list[int]:
    """The unacknowledged bytes on each of the node's connections to a host."""
    sockets = node.host.run("ss", "-Htn", "state", "established", "dst", client.address)
    return [int(line.split()[1]) for line in sockets.splitlines()]


class Surroundings:
    """All surroundings at once, on four spare hosts. Each name kvN.test has a record for every node, node N's first."""

    def __init__(self, undo: contextlib.ExitStack, cluster: Cluster) -> None:
        self.cluster = cluster
        first, second, third, fourth = (node.host for node in cluster.nodes[3:])
        self.records = [(f"kv{n + 1}.test", address) for n in range(3) for address in addresses(cluster, n)]

        servers = "".join(f"  server {address} {address}:{PORT}\n" for address in addresses(cluster, 0))
        (first.home / "haproxy.cfg").write_text(BALANCER + servers)
        haproxy = "haproxy", "-db", "-f", first.home / "haproxy.cfg"
        undo.enter_context(on_spare_host(cluster, "haproxy", *haproxy, host=first))

        # The second host's name server only forwards, so that a long path makes it slow.
        undo.enter_context(name_server(cluster, third, *zone(self.records)))
        undo.enter_context(name_server(cluster, second, "--cache-size=0", f"--server={third.address}"))
        self.dns_path = cluster.nodes[4], cluster.nodes[5]

        for node in cluster.founders:
            narrow_links(node, [third, fourth])
        large = {"key": LARGE_KEY.encode(), "value": b"v" * LARGE_BYTES}
        body = {name: base64.b64encode(data).decode() for name, data in large.items()}
        if not cluster.leader().post("/v3/kv/put", body, timeout=30):
            raise RuntimeError(f"{cluster.name} does not store the large value")
        # This client must begin at a given node, and a hosts file keeps the order of its records.
        (third.home / "hosts").write_text("".join(f"{address} {name}\n" for name, address in self.records))
        with_hosts = java_command("Applications", f"-Djdk.net.hosts.file={third.home}/hosts")

        group = partial(Group, undo, cluster)
        self.balanced = group("random balancer", first, java_command("Applications"))
        self.dns_down = group("DNS down", first, java_without_dns_cache(first))
        self.dns_slow = group("DNS slow", second, java_without_dns_cache(second))
        self.thin = group(f"{THIN_MBIT} Mbit/s", third, with_hosts)
        # A cold JVM can take over 300 ms to connect, and kv-client then tries the next record.
        self.thin.open([f"kv1.test:{PORT}"])
        self.thin.close(time.monotonic())
        # kv-client repeats a put whose connection was cut. So only this client shows whether a stop cuts one.
        self.thin_go = group(f"{THIN_MBIT} Mbit/s, Go", fourth, [GO_CLIENT])

    def _open(self, victim: Node, thin: list[Group]) -> None:
        """Returns while the victim sends the large value on the thin links."""
        self.balanced.open([f"127.0.0.1:{PROXY_PORT}"] * BALANCED_APPLICATIONS, pause_ms=CROWD_PAUSE_MS)
        for group in self.dns_down, self.dns_slow:
            group.open([f"kv{node.id}.test:{PORT}" for node in self.cluster.founders])
        for group in thin:
            place = endpoints(self.cluster) if group is self.thin_go else f"kv{victim.id}.test:{PORT}"
            group.open([place], writers=4, fetches=True)

        def is_sending() -> bool:
            return all(sum(send_queues(victim, group.host)) > THIN_QUEUE_BYTES / 2 for group in thin)

        if not send_queues(victim, self.dns_slow.host) or seconds_until(is_sending, 60) > 60:
            raise RuntimeError(f"node {victim.id} of {self.cluster.name} lacks the clients that should notice it fail")

    def suffer(self, session: Session, role: str, fault: str) -> None:
        cluster = self.cluster
        await_health(cluster)
        victim = cluster.leader() if role == "leader" else cluster.follower()
        # etcd's client is promised only that a planned stop fails no call.
        thin = [self.thin, self.thin_go] if fault == "stopped" else [self.thin]
        with name_server(cluster, self.dns_down.host, *zone(self.records)):
            self._open(victim, thin)
            cluster.set_path(*self.dns_path, SLOW_DNS_MS)
        print(f"{role}: {fault}: node {victim.id}, at {time.strftime('%T')}", flush=True)
        groups = [self.dns_down, self.dns_slow, self.balanced, *thin]
        with contextlib.ExitStack() as heal:
            began = inject(fault, victim, heal)
            time.sleep(max(0, began + FAULT_SECONDS - time.monotonic()))
            damages = each(groups, lambda group: group.close(began))
        await_ready(victim, *ETCD_TIMEOUTS)
        for group, (*counts, pause) in zip(groups, damages, strict=True):
            row = f"{role}: {fault}, {group.title}"
            for name, count in zip(("failed calls", "lost locks", "missed events"), counts, strict=True):
                session.record(cluster, f"{row}: {name}", count, at_most=0)
            session.record(cluster, f"{row}: longest pause, s", pause)


def hostile(session: Session, faults: list[str]) -> None:
    """The faults hit a follower and the leader in turn, and the next round swaps them."""
    with session.clusters(*OPTIONS, *ETCD_TIMEOUTS, spare=4) as [cluster], contextlib.ExitStack() as undo:
        around = Surroundings(undo, cluster)
        for number, fault in itertools.product(range(session.rounds), faults):
            around.suffer(session, "leader" if (number + FAULTS.index(fault)) % 2 else "follower", fault)


def cut_off(session: Session, row: str) -> None:
    with session.clusters(*OPTIONS, *CUT_OFF_ROWS[row], spare=1) as [cluster], contextlib.ExitStack() as undo:
        groups = {
            port: Group(undo, cluster, title, cluster.nodes[-1].host, [GO_CLIENT])
            for port, title in ((PORT, "Go on --port"), (CLIENT_PORT, "Go on the client port"))
        }
        for _ in range(session.rounds):
            await_health(cluster)
            for port, group in groups.items():
                group.open([endpoints(cluster, port, n % 3) for n in range(HOLDERS)], pause_ms=CROWD_PAUSE_MS)
            with contextlib.ExitStack() as heal:
                began = inject("cut off", cluster.follower(), heal)
                time.sleep(CUT_OFF_SECONDS)
            for group in groups.values():
                session.record(cluster, f"{row}, {group.title}: lost locks", group.close(began).lost_locks, at_most=0)


def pause_watch(session: Session, cluster: Cluster, port: int) -> None:
    key = f"watched-{port}"

    def put(value: str) -> str:
        body = {name: base64.b64encode(text.encode()).decode() for name, text in (("key", key), ("value", value))}
        return cluster.leader().post("/v3/kv/put", body)["header"]["revision"]

    command = debian_program("etcdctl"), "--endpoints", endpoints(cluster, port), "watch", key, "--rev", put("before")
    with on_spare_host(cluster, "etcdctl", *command) as etcdctl:

        def prints(value: str) -> bool:
            limit = threading.Timer(20, etcdctl.kill)
            limit.start()
            found = f"{value}\n" in (etcdctl.stdout or ())
            limit.cancel()
            return found

        if not prints("before"):
            raise RuntimeError(f"etcdctl does not watch {cluster.name}")
        etcdctl.send_signal(signal.SIGSTOP)
        time.sleep(PAUSE_SECONDS)
        put("during")
        etcdctl.send_signal(signal.SIGCONT)
        missed = int(not prints("during"))
        put("after")
        missed += not prints("after")
    name = "the client port" if port == CLIENT_PORT else "--port"
    session.record(cluster, f"etcdctl watch on {name}, paused: missed events", missed, at_most=0)


def paused_watches(session: Session) -> None:
    with session.clusters(*OPTIONS, spare=1) as [cluster]:
        each(cluster.founders, await_ready)
        each((PORT, CLIENT_PORT), partial(pause_watch, session, cluster))


def refused_connections(node: Node) -> int:
    """While nothing listens on its host, the kernel answers each attempt to connect with one reset."""
    lines = node.host.run("cat", "/proc/net/snmp").splitlines()
    names, values = (line.split() for line in lines if line.startswith("Tcp:"))
    return int(values[names.index("OutRsts")])


@contextlib.contextmanager
def outage(session: Session) -> Generator[None]:
    """No node runs until the block has ended, and --seconds have passed. One client has a name for each node."""
    with session.clusters(spare=1) as [cluster], contextlib.ExitStack() as undo:
        host = cluster.nodes[-1].host
        records = [(f"node{node.id}.test", node.host.address) for node in cluster.founders]
        log = undo.enter_context(name_server(cluster, host, *zone(records)))
        reports = Reports()
        driver = start_driver(undo, cluster, {"outage": reports}, "java", *java_without_dns_cache(host))
        driver.ask("pause", PAUSE_MS)
        driver.ask("follow", "outage", ",".join(f"{name}:{PORT}" for name, _ in records), OUTAGE_WATCHES)
        watches = [f"watch-{number}" for number in range(OUTAGE_WATCHES)]

        def seconds_until_reported(kinds: list[str], since: float) -> float:
            return seconds_until(lambda: all(reports.of[it] and reports.of[it][-1][0] > since for it in kinds), 60)

        def counts() -> dict[str, list[int]]:
            queries = log.read_text()
            return {
                "connection attempts": [refused_connections(node) for node in cluster.founders],
                "DNS lookups": [queries.count(f"query[A] {name} ") for name, _ in records],
            }

        if seconds_until_reported(["put", *watches], 0) > 60:
            raise RuntimeError(f"the client of {cluster.name} does not work")
        each(cluster.founders, Node.stop)
        began, before = time.monotonic(), counts()
        yield
        time.sleep(max(0, began + session.seconds - time.monotonic()))
        after, ended = counts(), time.monotonic()
        session.record(cluster, "outage: duration, s", ended - began)
        for name in after:
            if not all(after[name]):
                raise RuntimeError(f"the {name} on {cluster.name} are not counted")
            most = max(late - early for early, late in zip(before[name], after[name], strict=True))
            session.record(cluster, f"outage: {name} per second and endpoint", most / (ended - began), at_most=1)

        cluster.start()
        waits = each((["put"], watches), lambda kinds: seconds_until_reported(kinds, ended))
        for name, seconds in zip(("a put succeeds", "all watches deliver"), waits, strict=True):
            session.record(cluster, f"outage: from the return until {name}, s", seconds, at_most=RETURN_SECONDS)


def surroundings(session: Session) -> None:
    """Faults with bad DNS, a random balancer and a thin link; a cut-off node; a paused watcher; a long outage."""
    if len(session.systems) > 1:
        raise SystemExit("this case runs only this tree")
    resolve_on_loopback(session.work)
    with outage(session) if session.chosen(["outage"]) else contextlib.nullcontext():
        light = {row: partial(cut_off, session, row) for row in CUT_OFF_ROWS}
        light[PAUSED_WATCH] = partial(paused_watches, session)
        if rows := session.chosen(light):
            together(*(light[row] for row in rows))
        if faults := session.chosen(FAULTS):
            hostile(session, faults)
