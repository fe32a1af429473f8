"""Cases that count elections and failures. Those with little load run all systems at the same time."""

import contextlib
import math
import re
import subprocess
import time
from collections.abc import Callable, Generator
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from cluster import KEY, ZONES_MS, Cluster, Node, Result, each, seconds_until, together
from session import Session

ELECTED = "elected leader for term|became leader at term"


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


def elections(cluster: Cluster) -> int:
    """Counts those that were won so far. Terms would also count split votes, so one election can take several."""
    logs = (log.read_text(errors="replace") for log in cluster.logs.glob(f"{cluster.name}-*.log"))
    won = sum(len(re.findall(ELECTED, log)) for log in logs)
    if not won:
        raise RuntimeError(f"the logs of {cluster.name} do not even show its first election")
    return won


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
        session.record_rate(cluster, "full 100 Mbit/s: MB/s", results[0].per_second)
        session.record(cluster, "full 100 Mbit/s: small puts, p50 ms", results[1].p50_ms)
        cluster.drop_history()
        session.record(cluster, "100 Mbit/s: a node joins, s", join(cluster), at_most=120)

    with session.clusters(spare=1) as clusters:
        each(clusters, run)


def join(cluster: Cluster) -> float:
    node = cluster.nodes[-1]
    if cluster.system.is_etcd:
        cluster.leader().post("/v3/cluster/member/add", {"peerURLs": [f"http://{node.host.address}:2380"]})
    node.start()
    return seconds_until(node.serves, 120)


def lossy(session: Session) -> None:
    """Voters on three continents: 160 ms with 1% loss, and then 400 ms, where the leader is also killed."""
    # ADR 112 promises that no round trip is too long to elect and keep a leader. But a stall of the links to both
    # followers looks like silence. Retransmissions cause that a few times an hour, and so can a jump in latency,
    # until TCP has adapted. Requests may fail during such an election, but not otherwise, and no lease may be lost.
    rate = 20
    failures_per_election = 3 * rate

    def puts(cluster: Cluster, name: str, seconds: int, allowed_elections: int) -> Result:
        before = elections(cluster)
        result = cluster.follower().load("put", seconds, size=1024, rate=rate)
        cluster.leader()  # lets an election end, so that it counts together with its failures
        count = elections(cluster) - before
        session.record(cluster, f"{name}: elections", count, at_most=allowed_elections)
        session.record(cluster, f"{name}: failed requests", result.failed, at_most=count * failures_per_election)
        return result

    def run(cluster: Cluster) -> None:
        settle(cluster)
        node = cluster.follower()
        for round_trip, loss, seconds in (160, 1, session.seconds), (400, 0, 15):
            name = f"{round_trip} ms, {loss}% loss"
            with lease_held(session, cluster, name, lambda: node):
                cluster.set_network(round_trip, loss)
                puts(cluster, f"{name}, at the jump", 5, allowed_elections=2)
                steady = puts(cluster, name, seconds, allowed_elections=math.ceil(seconds / 100) if loss else 0)
            session.record(cluster, f"{name}: put on a follower, p50 ms", steady.p50_ms)
        lease = {"ID": node.post("/v3/lease/grant", {"TTL": 5})["ID"]}
        expiry = seconds_until(lambda: node.post("/v3/lease/timetolive", lease).get("TTL") == "-1", 30)
        session.record(cluster, "400 ms: a lease of 5 s expires, s", expiry, at_most=15)
        # Both the votes and the new leader's first responses take longer than an election timeout.
        survivor = cluster.follower()
        cluster.leader().stop()
        first_put = seconds_until(partial(survivor.post, "/v3/kv/put", KEY), 60)
        session.record(cluster, "400 ms, leader killed: first put, s", first_put, at_most=60)
        term = cluster.term()
        failed = survivor.load("put", 10, size=1024, rate=rate).failed
        session.record(cluster, "400 ms, new leader: new terms", cluster.term() - term, at_most=0)
        session.record(cluster, "400 ms, new leader: failed requests", failed, at_most=0)

    with session.clusters(mtu=1500) as clusters:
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
            session.record_rate(cluster, "512 MiB: keys of 500 bytes accepted", stored.ok)
            session.record(cluster, "512 MiB: nodes that no longer serve", int(not node.serves()), at_most=0)
