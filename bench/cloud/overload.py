"""What clients see during and after an overload, of nodes with a CPU quota.

A system's capacity C is what it serves with 1,536 calls in flight. The load is then open-loop, half puts and half gets.
It comes from etcd's Go client, and on raft-kv a quarter of it from kv-client. Beside it, clients hold leases of 10 s,
and quiet clients make one call a second.
"""

import contextlib
import itertools
import signal
import statistics
import time
from collections.abc import Callable, Generator, Iterable
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from applications import PORT
from cluster import Cluster, Node, System, each, seconds_until
from crowd import Crowd, Outcome
from outages import OPTIONS, await_ready
from session import Session, rotated

QUOTA = 0.2
# Between the rows. Below one core, the launcher chooses the same JVM options as for QUOTA.
RELAXED = 0.9
HOLDERS, MANY_HOLDERS = 72, 2000
SPIKE_BEGIN, SPIKE_END, SPIKE_RUN = 4, 14, 40
WARM_UP_SECONDS = 25
HERD_SECONDS = 90
# For the renewals that a freeze has held up, and for Go's client, which checks its leases once a second.
THAW_SECONDS = 2
STARVED, STARVED_SECONDS = 0.35, 15
BURST_QUOTA, BURST_SECONDS = 0.15, 2


class Trial:
    """A cluster, its clients, and its capacity in calls per second."""

    def __init__(self, undo: contextlib.ExitStack, session: Session, system: System, tls: bool) -> None:
        self.session = session
        self.cluster: Cluster = undo.enter_context(session.cluster(system, spare=1, tls=tls))
        self.cluster.environment.update(KV_HEAP="256m", KV_DIRECT="128m")
        self.relax()
        for node in self.cluster.founders:
            node.start(*OPTIONS)
        each(self.cluster.founders, await_ready)
        self.crowd = Crowd(undo, self.cluster)
        self.capacity = 0.0

    def limit(self, cores: float) -> None:
        for node in self.cluster.founders:
            node.host.limit_cpu(cores)

    def relax(self) -> None:
        self.limit(RELAXED)

    def record(self, name: str, value: float, at_most: float | None = None) -> None:
        self.session.record(self.cluster, name, value, at_most)

    def saturate(self, seconds: int, kv_client_rate: float) -> float:
        """Go's clients keep 1,536 calls in flight. Returns the calls per second, without the first two seconds."""
        self.crowd.open(0, deadline=5)
        self.crowd.begin()
        self.crowd.go.ask("saturate", 1536)
        if self.crowd.java:
            self.crowd.java.ask("offer", round(kv_client_rate), 1)
        return statistics.mean(self.crowd.finish(seconds).served[2:])

    def warm_up(self) -> None:
        self.saturate(3 if self.cluster.system.is_etcd else WARM_UP_SECONDS, 500)
        self.limit(QUOTA)
        self.capacity = self.saturate(5, 500)
        self.relax()

    def measure_capacity(self) -> float:
        """kv-client gets its share of the last estimate."""
        self.limit(QUOTA)
        self.capacity = self.saturate(8, self.capacity * self.crowd.kv_client_share)
        self.relax()
        return self.capacity

    def begin(self, holders: int, deadline: int) -> Crowd:
        """The nodes have their quota from now until `end`."""
        each(self.cluster.founders, Node.await_serving)
        self.crowd.open(holders, deadline)
        self.limit(QUOTA)
        self.crowd.begin()
        return self.crowd

    def end(
        self,
        row: str,
        seconds: int,
        stall: tuple[float, float] | None = None,
        *,
        strict: bool = True,
        may_expire: bool = False,
    ) -> Outcome:
        """A quiet client's call is excused if it overlaps the stall, or the election that follows."""
        self.crowd.wait_until(seconds)
        self.relax()
        outcome = self.crowd.finish(seconds)
        first, last = (stall[0], stall[1] + 1) if stall else (0, 0)
        calls = [it for it in outcome.quiet if it.start + it.seconds < first or it.start > last]
        times = sorted(call.seconds for call in calls)
        limit = 0 if strict else None
        self.record(f"{row}: lost leases", outcome.lost_leases, None if may_expire else limit)
        if may_expire:
            expired = sum(at < last + THAW_SECONDS for at in outcome.expiries)
            self.record(f"{row}: lost leases whose TTL the freeze had not used up", outcome.lost_leases - expired, 0)
        self.record(f"{row}: elections", outcome.elections, None if stall else limit)
        self.record(f"{row}: quiet clients' failed calls", sum(call.has_failed for call in calls), limit)
        self.record(f"{row}: quiet clients' p99, s", times[len(times) * 99 // 100])
        print(row, "served:", *outcome.served, flush=True)
        return outcome


def seconds_to_recover(outcome: Outcome, cause_end: int) -> int:
    """Until the end of the last second of whose calls less than 90% were served."""
    seconds = enumerate(zip(outcome.offered, outcome.served, strict=True), start=1)
    return max([0, *(end - cause_end for end, (offered, served) in seconds if served < 0.9 * offered)])


def freeze(nodes: Iterable[Node], seconds: float) -> None:
    processes = [node.process for node in nodes if node.process]
    for process in processes:
        process.send_signal(signal.SIGSTOP)
    time.sleep(seconds)
    for process in processes:
        process.send_signal(signal.SIGCONT)


def leader_stalls(trial: Trial) -> None:
    row = f"frozen leader, {MANY_HOLDERS:,} holders"
    trial.record(f"{row}: election timeout before it, ms", trial.cluster.election_timeout_ms())
    crowd = trial.begin(MANY_HOLDERS, deadline=1)
    crowd.offer(trial.capacity / 10)
    crowd.wait_until(4)
    leader = trial.cluster.leader()
    crowd.wait_until(5)
    freeze([leader], 3)
    outcome = trial.end(row, 23, (5, 8))
    trial.record(f"{row}: recovery, s", seconds_to_recover(outcome, 8))


def spike(trial: Trial) -> None:
    crowd = trial.begin(HOLDERS, deadline=1)
    for second, factor in (0, 0.5), (SPIKE_BEGIN, 2), (SPIKE_END, 0.5):
        crowd.wait_until(second)
        crowd.offer(trial.capacity * factor, attempts=3)
    outcome = trial.end("spike", SPIKE_RUN)
    trial.record("spike: recovery, s", seconds_to_recover(outcome, SPIKE_END))


def steady(trial: Trial, factor: int) -> None:
    """Counts only calls that meet a full queue, and that end while the load goes on."""
    row = f"{factor} times capacity"
    trial.begin(HOLDERS, deadline=5).offer(trial.capacity * factor)
    outcome = trial.end(row, 24, strict=factor == 2)
    for name, counts in ("served", outcome.served), ("offered", outcome.offered):
        share = statistics.mean(counts[9:19]) / trial.capacity
        trial.session.record_rate(trial.cluster, f"{row}: {name}, as a share of C", share)
    trial.record(f"{row}: nodes that ended", sum(not node.is_running() for node in trial.cluster.founders), 0)
    trial.record(f"{row}: peak resident memory, MiB", max(node.peak_mib() for node in trial.cluster.founders))


def all_pause(trial: Trial) -> None:
    """A renewal that was almost due has under 2 s after the freeze."""
    crowd = trial.begin(HOLDERS, deadline=1)
    crowd.offer(trial.capacity / 2, attempts=3)
    crowd.wait_until(3)
    freeze(trial.cluster.founders, 5)
    outcome = trial.end("all frozen", 30, (3, 8), may_expire=True)
    trial.record("all frozen: recovery, s", seconds_to_recover(outcome, 8))


def herd(trial: Trial, row: str, count: int, arrive: Callable[[], None]) -> None:
    crowd = trial.crowd
    crowd.wait_until(4)
    arrive()
    took = min(seconds_until(lambda: crowd.newcomers() == count, HERD_SECONDS), HERD_SECONDS)
    missing = count - crowd.newcomers()
    # A holder notices a loss only after a TTL.
    trial.end(row, int(crowd.now()) + 7)
    trial.record(f"{row}: newcomers that did not get in", missing, 0)
    trial.record(f"{row}: until all are in, s", took)


def http_herd(trial: Trial) -> None:
    leader = trial.cluster.leader()
    crowd = trial.begin(HOLDERS, deadline=5)
    leader.host.limit_cpu(QUOTA / 2)
    url = f"http://{leader.host.address}:{PORT}"
    herd(trial, "HTTP herd", 200, partial(crowd.go.ask, "arrive-by-http", url, 200))


def starved_leader(trial: Trial) -> None:
    """The same herd meets a leader whose followers keep it busy. It and a follower each get 400 calls a second."""
    cluster, leader = trial.cluster, trial.cluster.leader()
    nodes, term = (leader, cluster.follower()), cluster.term()
    trial.limit(STARVED)
    with ThreadPoolExecutor(4) as pool:
        loads = [pool.submit(node.load, kind, STARVED_SECONDS, rate=200) for kind in ("put", "get") for node in nodes]
        time.sleep(3)
        trial.crowd.go.ask("arrive-by-http", f"http://{leader.host.address}:{PORT}", 200)
        took = seconds_until(lambda: trial.crowd.newcomers() == 200, HERD_SECONDS)
        waits = [load.result().p99_ms / 1000 for load in loads]
    trial.record("starved leader: until all are in, s", took, HERD_SECONDS)
    trial.record("starved leader: p99 on the leader, s", max(waits[::2]), 8)
    trial.record("starved leader: p99 on a follower, s", max(waits[1::2]))
    trial.record("starved leader: elections", cluster.term() - term, 0)


def first_burst(trial: Trial) -> None:
    """The starved leader's calls meet cold nodes. Elections have no limit, because they occur now and then."""
    cluster = trial.cluster
    nodes, term = (cluster.leader(), cluster.follower()), cluster.term()
    trial.limit(BURST_QUOTA)
    with ThreadPoolExecutor(4) as pool:
        loads = [pool.submit(node.load, kind, BURST_SECONDS, rate=200) for kind in ("put", "get") for node in nodes]
        time.sleep(BURST_SECONDS + 1)
        trial.relax()
        trial.record("first burst: p99, s", max(load.result().p99_ms for load in loads) / 1000)
    logs = (log.read_text() for log in trial.session.logs.glob(f"{cluster.name}-?.log"))
    trial.record("first burst: heartbeat timeouts", sum(log.count("heartbeat timeout") for log in logs))
    trial.record("first burst: elections", cluster.term() - term)


def tls_herd(trial: Trial) -> None:
    trial.saturate(4, 0)
    crowd = trial.begin(HOLDERS, deadline=5)
    herd(trial, "TLS herd", 1000, partial(crowd.go.ask, "arrive", crowd.endpoints, 1000))


@contextlib.contextmanager
def new_trial(session: Session, system: System, *, tls: bool = False) -> Generator[Trial]:
    with contextlib.ExitStack() as undo:
        yield Trial(undo, session, system, tls)


def share_capacity(trials: list[Trial]) -> None:
    """Gives all versions of raft-kv the same load. Otherwise the faster one would get more, and recover later."""
    versions = [trial for trial in trials if not trial.cluster.system.is_etcd]
    mean = statistics.mean(trial.capacity for trial in versions)
    for trial in versions:
        trial.capacity = mean


def on_warm_clusters(session: Session) -> None:
    rows: dict[str, Callable[[Trial], None]] = {
        "frozen leader": leader_stalls,
        "spike": spike,
        "2 times capacity": partial(steady, factor=2),
        "5 times capacity": partial(steady, factor=5),
        "all frozen": all_pause,
    }
    # Each round gets new clusters, so that the rounds are independent.
    for number in range(session.rounds) if session.chosen(rows) else ():
        with contextlib.ExitStack() as undo:
            trials = [undo.enter_context(new_trial(session, it)) for it in rotated(session.systems, number)]
            each(trials, Trial.warm_up)
            for trial in trials:
                session.record_rate(trial.cluster, "C, calls per second", trial.measure_capacity())
            share_capacity(trials)
            for row, trial in itertools.product(session.chosen(rows), trials):
                rows[row](trial)


def overload(session: Session) -> None:
    """Stalls, spikes and herds of clients, on nodes with 0.2 core."""
    on_warm_clusters(session)
    herds = {"HTTP herd": http_herd, "TLS herd": tls_herd, "starved leader": starved_leader, "first burst": first_burst}
    for row in session.chosen(herds):
        for system in session.in_turns(session.systems):
            with new_trial(session, system, tls=row == "TLS herd") as trial:
                herds[row](trial)
