"""Cases that count elections and failures. Those with little load run all systems at the same time."""

import contextlib
import signal
import subprocess
import time
from collections.abc import Callable, Generator
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from cluster import KEY, ZONES_MS, Cluster, Node, Result, each, seconds_until, together
from hardware import GP3, Speed
from session import Session


def is_calm(cluster: Cluster) -> bool:
    return cluster.system.is_etcd or cluster.election_timeout_ms() <= 300


def settle(cluster: Cluster) -> None:
    """A new process is often late, and raft-kv then lengthens its timeouts, which would hide elections."""

    def load_is_calm() -> bool:
        puts, gets = partial(cluster.follower().load, "put", rate=100), partial(cluster.leader().load, "get", rate=20)
        together(partial(puts, 5), partial(gets, 5))
        return is_calm(cluster)

    if seconds_until(load_is_calm, 180) > 200:
        raise RuntimeError(f"{cluster.name} keeps longer election timeouts; is the machine busy?")


def undisturbed(session: Session, cluster: Cluster, name: str, *loads: Callable[[], Result]) -> list[Result]:
    """Runs loads that must cause no election and no failure."""
    term = cluster.term()
    results = together(*loads)
    session.record(cluster, f"{name}: new terms", cluster.term() - term, at_most=0)
    session.record(cluster, f"{name}: election timeout at the end, ms", cluster.election_timeout_ms())
    session.record(cluster, f"{name}: failed requests", sum(result.failed for result in results), at_most=0)
    return results


def puts_during(node: Node, seconds: float, fault: Callable[[], object]) -> Result:
    """The fault comes a second into a steady load."""
    with ThreadPoolExecutor(1) as pool:
        load = pool.submit(node.load, "put", seconds, rate=100)
        time.sleep(1)
        fault()
        return load.result()


@contextlib.contextmanager
def lease_held(session: Session, cluster: Cluster, name: str, via: Callable[[], Node]) -> Generator[None]:
    """Renews a lease of 5 s every second, and expects it to survive."""
    lease = {"ID": via().post("/v3/lease/grant", {"TTL": 5})["ID"]}
    is_held = True

    def renew() -> None:
        while is_held:
            begin = time.monotonic()
            via().post("/v3/lease/keepalive", lease, timeout=2)
            time.sleep(max(0, begin + 1 - time.monotonic()))

    with ThreadPoolExecutor(1) as pool:
        renewals = pool.submit(renew)
        try:
            yield
            ttl = int(via().post("/v3/lease/timetolive", lease, timeout=10).get("TTL", -1))
        finally:
            is_held = False
        renewals.result()
    session.record(cluster, f"{name}: leases lost", int(ttl < 0), at_most=0)


def thin(session: Session) -> None:
    """Puts of 1 MB fill links of 100 Mbit/s. Then a node joins."""
    # The faster follower sets the pace, so the other can fall behind without limit. Small puts go to the leader.

    def run(cluster: Cluster) -> None:
        settle(cluster)
        cluster.set_network(ZONES_MS, mbit=100)
        leader = cluster.leader()
        large = partial(leader.load, "put", session.seconds, size=10**6, keys=100, in_flight=4)
        small = partial(leader.load, "put", session.seconds, rate=20)
        results = undisturbed(session, cluster, "full 100 Mbit/s", large, small)
        session.record(cluster, "full 100 Mbit/s: MB/s", results[0].per_second)
        session.record(cluster, "full 100 Mbit/s: small puts, p50 ms", results[1].p50_ms)
        cluster.drop_history()
        session.record(cluster, "100 Mbit/s: a node joins, s", join(cluster), at_most=120)

    with session.clusters(spare=1) as clusters:
        each(clusters, run)


def join(cluster: Cluster, *options: str) -> float:
    node = cluster.nodes[-1]
    if cluster.system.is_etcd:
        cluster.leader().post("/v3/cluster/member/add", {"peerURLs": [f"http://{node.host.address}:2380"]})
    node.start(*options)
    return seconds_until(node.serves, 120)


def lossy(session: Session) -> None:
    """Voters on three continents: 160 ms with 1% loss, and then 400 ms."""

    def run(cluster: Cluster) -> None:
        settle(cluster)
        node = cluster.follower()
        for round_trip, loss, seconds in (160, 1, session.seconds), (400, 0, 15):
            name = f"{round_trip} ms, {loss}% loss"
            with lease_held(session, cluster, name, lambda: node):
                # A jump in latency stalls all links at once, until TCP has adapted. That may cause an election.
                term = cluster.term()
                cluster.set_network(round_trip, loss)
                jump = node.load("put", 5, size=1024, rate=20)
                session.record(cluster, f"{name}: new terms at the jump", cluster.term() - term)
                session.record(cluster, f"{name}: failed requests at the jump", jump.failed, at_most=0)
                load = partial(cluster.follower().load, "put", seconds, size=1024, rate=20)
                [puts] = undisturbed(session, cluster, name, load)
            session.record(cluster, f"{name}: put on a follower, p50 ms", puts.p50_ms)
        lease = {"ID": node.post("/v3/lease/grant", {"TTL": 5})["ID"]}
        expiry = seconds_until(lambda: node.post("/v3/lease/timetolive", lease).get("TTL") == "-1", 30)
        session.record(cluster, "400 ms: a lease of 5 s expires, s", expiry, at_most=15)

    with session.clusters(mtu=1500) as clusters:
        each(clusters, run)


def replica(session: Session) -> None:
    """A read replica 320 ms from the voters needs a snapshot. etcd's fourth node is a voter."""

    def run(cluster: Cluster) -> None:
        far = cluster.nodes[-1]
        cluster.leader().load("put", size=65536, keys=100, count=100 if cluster.system.is_etcd else 5500, in_flight=8)
        settle(cluster)
        cluster.set_distance(far, 320)
        session.record(cluster, "320 ms: a replica joins, s", join(cluster, "--replica"), at_most=120)
        with lease_held(session, cluster, "320 ms", lambda: far):
            loads = partial(cluster.leader().load, "put", 15, rate=100), partial(far.load, "get", 15, rate=5)
            undisturbed(session, cluster, "320 ms", *loads)

    with session.clusters(spare=1, mtu=1500) as clusters:
        each(clusters, run)


def slow(session: Session) -> None:
    """All volumes take 340 ms per I/O, as when their burst credit is spent. Then the leader is killed."""

    def run(cluster: Cluster) -> None:
        settle(cluster)
        for _ in range(session.rounds):
            each(cluster.nodes, lambda node: node.host.fill_page_cache())
            cluster.set_speed(Speed(500, 40, 340))
            undisturbed(session, cluster, "340 ms per I/O", partial(cluster.follower().load, "put", 3, rate=20))
            leader, node = cluster.leader(), cluster.follower()
            gone, killed = leader_id(node), time.monotonic()
            leader.stop()
            elected = seconds_until(lambda node=node, gone=gone: leader_id(node) not in (None, gone), 60)
            session.record(cluster, "340 ms per I/O, leader killed: a new leader, s", elected, at_most=30)
            seconds_until(partial(node.post, "/v3/kv/put", KEY), 60)
            session.record(cluster, "340 ms per I/O, leader killed: first put, s", time.monotonic() - killed, 60)
            cluster.set_speed(GP3)
            leader.start()
            leader.await_serving()

    with session.clusters() as clusters:
        each(clusters, run)


def leader_id(node: Node) -> str | None:
    return node.status().get("leader")


def stall(session: Session) -> None:
    """Volumes stop for two seconds."""

    def pause(nodes: list[Node]) -> None:
        for node in nodes:
            node.host.disk.ask("stall", 2000)

    def run(cluster: Cluster) -> None:
        settle(cluster)
        for who, nodes in ("the leader's volume stalls", [cluster.leader()]), ("all volumes stall", cluster.nodes):
            term = cluster.term()
            puts = puts_during(cluster.follower(), 6, partial(pause, nodes))
            session.record(cluster, f"{who}: new terms", cluster.term() - term, at_most=1)
            session.record(cluster, f"{who}: failed requests", puts.failed, at_most=0)
            session.record(cluster, f"{who}: longest pause, ms", puts.gap_ms)

    with session.clusters() as clusters:
        each(clusters, run)


def failover(session: Session) -> None:
    """The pause of puts on a follower when the leader is killed, and when its machine vanishes."""
    with session.clusters() as clusters:
        each(clusters, settle)
        for cluster in session.in_turns(clusters):
            seconds_until(partial(is_calm, cluster), 60)
            leader = cluster.leader()
            puts = puts_during(cluster.follower(), 4, partial(cluster.set_distance, leader, ZONES_MS, 100))
            session.record(cluster, "machine lost: longest pause, ms", puts.gap_ms)
            cluster.set_network(ZONES_MS)
            leader.await_serving()
        for cluster in session.in_turns(clusters):
            leader = cluster.leader()
            puts = puts_during(cluster.follower(), 4, leader.stop)
            session.record(cluster, "leader killed: longest pause, ms", puts.gap_ms)
            leader.start()
            leader.await_serving()


def upgrade(session: Session) -> None:
    """A rolling upgrade at 70 ms from the last system named to this tree, with puts and a lease on the other nodes."""
    new, old = session.systems[0], session.systems[-1]
    if old.is_etcd or old == new:
        raise SystemExit("name the older version as the last system")
    with session.cluster(old, mtu=1500) as cluster:
        cluster.start()
        settle(cluster)
        cluster.set_network(70)
        cluster.system = new
        leader = cluster.leader()
        order = sorted(cluster.nodes, key=lambda node: node is leader)

        def replace(node: Node) -> None:
            node.stop(signal.SIGTERM)
            node.system = new
            node.start()
            node.await_serving()

        steps: list[Callable[[], object]] = [partial(replace, node) for node in order]
        steps.append(partial(leader.run_cli, "--discover", "upgrade", "finish"))
        for step, client in zip(steps, [leader, order[0], order[0], order[1]], strict=True):
            with lease_held(session, cluster, "rolling upgrade", lambda client=client: client):
                puts = puts_during(client, 15, step)
            session.record(cluster, "rolling upgrade: failed requests", puts.failed, at_most=0)
            session.record(cluster, "rolling upgrade: longest pause, ms", puts.gap_ms)


@contextlib.contextmanager
def busy_threads(cluster: Cluster, count: int) -> Generator[None]:
    """Runs them within the nodes' limits, if there are any, so that they compete with each thread of a node."""
    hosts = [cluster.nodes[number % len(cluster.nodes)].host for number in range(count)]
    spinners = [subprocess.Popen(host.within_limits("sh", "-c", "while :; do :; done")) for host in hosts]
    try:
        yield
    finally:
        for spinner in spinners:
            spinner.kill()
            spinner.wait()


def starved(session: Session) -> None:
    """Nodes start with a quota of a quarter core. Then they have no quota, but run beside 40 busy threads."""
    for system in session.systems:
        with session.cluster(system) as cluster:
            for node in cluster.nodes:
                node.host.limit_cpu(0.25)
                node.host.limit_memory(2048)
            cluster.start()
            for name, seconds, threads in ("a quarter core", 20, 0), ("40 busy threads", session.seconds, 40):
                term = cluster.term()
                with busy_threads(cluster, threads):
                    puts = cluster.follower().load("put", seconds, size=1024, rate=20 if threads else 200)
                session.record(cluster, f"{name}: new terms", cluster.term() - term, at_most=1)
                session.record(cluster, f"{name}: puts, p99 ms", puts.p99_ms)
                for node in cluster.nodes:
                    node.host.limit_cpu(1000)


def memory(session: Session) -> None:
    """A node in a container of 512 MiB gets large values, lists, and small keys until it refuses them."""
    for system in session.systems:
        with session.cluster(system, size=1) as cluster:
            node = cluster.nodes[0]
            node.host.limit_memory(512)
            cluster.start()
            lists = [partial(node.load, "list", 60, size=4096)] * 4
            large_puts = [partial(node.load, "put", 10, size=10**6, keys=50, in_flight=64)] * 4
            node.load("fill", size=4096, keys=12_000, in_flight=128)
            together(*lists, *large_puts)
            stored = node.load("fill", 120, size=500, keys=500_000, in_flight=512)
            together(*lists, *large_puts, partial(node.load, "put", 10, size=500, keys=100_000, in_flight=512))
            session.record(cluster, "512 MiB: keys of 500 bytes accepted", stored.ok)
            session.record(cluster, "512 MiB: nodes that no longer serve", int(not node.serves()), at_most=0)
