"""Times the rows of feature_rows.py, on the tarball, on loopback and this machine's disk.

The clusters stay up, and take turns in each row. The result has two tables:

- A running cluster. Before it is timed, each cluster works until its compilers are done, and then so does each row.
  etcd has no compilers, so it works once. Nodes with a CPU quota have no C2, so only their rows are warmed.
- Starts: every row that starts a node or a command, and the median of six turns in a cluster's first minute.
"""

import contextlib
import itertools
import re
import secrets
import statistics
import subprocess
import time
from collections.abc import Generator
from functools import partial

from applications import GO_CLIENT
from cluster import ETCD_SNAPSHOT_COUNT, Cluster, each, seconds_until
from compilers import WARM_SHARE, CompilerShare, warm_up
from feature_rows import FEW, LARGE, ONE_MB, RATE, ROWS, WARM_UP, Data, Rival, Row, Setup, delete, expect, start
from session import THIS_TREE, Session, format_number, markdown, rotated
from steadiness import ELECTED

# A warm-up is judged after each period, and given up after the limit. The limits keep a run under 30 minutes.
CLUSTER_PERIOD_SECONDS, CLUSTER_LIMIT_SECONDS = 10, 180
ROW_PERIOD_SECONDS, ROW_LIMIT_SECONDS = 3, 15
TURN_SECONDS = 0.4
# The default of --seconds. Other values scale the turns and the warm-ups.
FULL_SECONDS = 300
CAMPAIGNS = re.compile(f"{ELECTED}|timeout: no |lost, last heartbeat|stepping down|is starting a new election")


class Race:
    def __init__(self, session: Session) -> None:
        self.session = session
        self.clusters: list[Cluster] = []
        self.scale = session.seconds / FULL_SECONDS
        self.data: Data | None = None
        self.elections = {system.label: 0 for system in session.systems}
        self.log_lines: list[str] = []
        self.notes: list[str] = []
        self.rows: dict[str, Row] = {}
        self.needs_warm_up = False
        # Users need it.
        self.secret = session.work / "cluster.secret"
        self.secret.touch(0o600)
        self.secret.write_text(secrets.token_hex(16))

    @contextlib.contextmanager
    def running(self, setup: Setup) -> Generator[None]:
        """Provides a new cluster of each system."""
        with contextlib.ExitStack() as undo:
            new = partial(self.session.cluster, tls=setup.tls, is_simulated=False)
            self.clusters, self.data = [undo.enter_context(new(system)) for system in self.session.systems], None
            for cluster in self.clusters:
                cluster.environment["KV_CLUSTER_SECRET_FILE"] = str(self.secret)
                for node in cluster.nodes if setup.cores else ():
                    node.host.limit_cpu(setup.cores)
                start(cluster)
                has_cache = cluster.nodes[0].has_aot_cache()
                expect(f"{cluster.name} has its AOT cache", has_cache, not cluster.system.is_etcd)
            self.store(FEW)
            # Without C2, the rows' own warm-up is enough.
            self.needs_warm_up = not setup.cores
            yield

    @contextlib.contextmanager
    def counting_elections(self, cluster: Cluster, during: str) -> Generator[None]:
        before = [len(node.log()) for node in cluster.nodes]
        try:
            yield
        finally:
            logs = (node.log(seen) for node, seen in zip(cluster.nodes, before, strict=True))
            lines = sorted(line for log in logs for line in log.splitlines() if CAMPAIGNS.search(line))
            if won := sum(bool(re.search(ELECTED, line)) for line in lines):
                self.elections[cluster.system.label] += won
                self.log_lines += [f"{cluster.system.label}, during {during}:", *(f"  {line}" for line in lines)]

    def store(self, data: Data) -> None:
        """Leaves nothing else in the stores, because backups would contain it."""
        if data == self.data:
            return
        self.data = None
        for cluster in self.clusters:
            delete(cluster, "data")
            if cluster.system.is_etcd:
                each(cluster.nodes, lambda node: node.post("/v3/maintenance/defragment", {}, timeout=120))
            with contextlib.ExitStack() as undo:
                rival = Rival(self, cluster, undo, data)
                rival.start("go", GO_CLIENT).ask("fill", rival.endpoints(), *data)
            if data in (LARGE, ONE_MB):
                cluster.drop_history()
        self.data = data

    def await_quiet(self) -> None:
        """Gives one turn's compilers and compactions up to half a second, so that they do not slow down the next."""

        def is_quiet() -> bool:
            before = sum(map(Cluster.cpu_seconds, self.clusters))
            time.sleep(0.05)
            return sum(map(Cluster.cpu_seconds, self.clusters)) - before < 0.025

        seconds_until(is_quiet, 0.5)

    def warm_up(self, cluster: Cluster) -> None:
        with self.counting_elections(cluster, "the warm-up"), contextlib.ExitStack() as undo:
            began, rival = time.monotonic(), Rival(self, cluster, undo, FEW)
            turns = [prepare(Rival(self, cluster, undo, FEW)) for prepare in WARM_UP]
            period, limit = CLUSTER_PERIOD_SECONDS * self.scale, CLUSTER_LIMIT_SECONDS * self.scale
            share = warm_up(rival.jvms(), lambda: [turn(self.scale) for turn in turns], period, limit)
            if rival.jvms():
                outcome = "warm" if share < WARM_SHARE else "NOT WARM"
                seconds = time.monotonic() - began
                self.notes.append(f"{cluster.name} is {outcome} after {seconds:.0f} s: its compilers take {share:.0%}")
            # Until its first snapshot, etcd would make a new member replay the writes of all rows.
            needs_snapshot = cluster.system.is_etcd and not cluster.certificates
            while needs_snapshot and int(cluster.leader().status()["raftIndex"]) <= ETCD_SNAPSHOT_COUNT:
                turns[1](TURN_SECONDS)

    def measure(self, row: Row) -> None:
        if self.needs_warm_up and not row.is_of_first_minute:
            for cluster in self.clusters:
                self.warm_up(cluster)
            self.needs_warm_up = False
        with contextlib.ExitStack() as whole:
            for cluster in self.clusters:
                whole.enter_context(self.counting_elections(cluster, row.name))
                # Not a callback: on a stopped cluster, its failure would replace the KeyboardInterrupt.
                delete(cluster, "own")
            self.store(row.data)
            rivals = [Rival(self, cluster, whole, row.data) for cluster in self.clusters]
            turns = [(rival, row.prepare(rival)) for rival in rivals]
            seconds = row.length * TURN_SECONDS * self.scale
            jvms = {rival: rival.jvms() if row.is_of_running_cluster else [] for rival in rivals}
            period, limit = ROW_PERIOD_SECONDS * self.scale, ROW_LIMIT_SECONDS * self.scale
            for rival, turn in () if row.is_cold else turns:
                warm_up(jvms[rival], partial(turn, seconds), period, limit)
            compilers = {rival: CompilerShare(jvms[rival]) for rival in rivals}
            for number in range(self.session.rounds * (2 if row.length else 1)):
                for rival, turn in rotated(turns, number):
                    self.await_quiet()
                    for unit, value in turn(seconds).items():
                        self.rows[f"{row.name}, {unit}"] = row
                        self.session.record(rival.cluster, f"{row.name}, {unit}", value)
            for rival in rivals:
                if (share := compilers[rival].highest()) >= WARM_SHARE:
                    self.notes.append(f"NOT WARM: the compilers take {share:.0%} on {rival.cluster.name} in {row.name}")

    def table(self, title: str, is_of_running_cluster: bool) -> str:
        others = [system.label for system in self.session.systems[1:]]
        rows: list[tuple[list[float], list[str]]] = []
        for name, values in self.session.figures.items():
            ours = values[THIS_TREE]
            is_complete = all(values[label] for label in (THIS_TREE, *others))
            if not is_complete or self.rows[name].is_of_running_cluster != is_of_running_cluster:
                continue
            medians: list[float] = []
            cells = [name, format_number(statistics.median(ours))]
            for other in others:
                pairs = zip(ours, values[other], strict=False)
                ratios = [mine / theirs if name.endswith(RATE) else theirs / mine for mine, theirs in pairs]
                medians.append(statistics.median(ratios))
                cells += [format_number(statistics.median(values[other])), f"{medians[-1]:.2f}"]
                cells.append(f"{min(ratios):.2f} to {max(ratios):.2f}")
            rows.append((medians, cells))
        titles = [title, THIS_TREE, *(column for other in others for column in (other, "ratio", "range"))]
        overall = zip(others, zip(*(medians for medians, _ in rows), strict=True), strict=False)
        return "\n".join(
            [
                markdown(titles, *(cells for _, cells in sorted(rows))),
                "",
                *(f"median of {len(it)} ratios to {other}: {statistics.median(it):.2f}" for other, it in overall),
                "",
            ]
        )

    def report(self) -> str:
        return "\n".join(
            [
                self.table("a running cluster", is_of_running_cluster=True),
                self.table("starts", is_of_running_cluster=False),
                f"A ratio above 1 means that {THIS_TREE} is better. It is the median of the rounds' ratios.",
                *self.notes,
                "elections: " + ", ".join(f"{label} {number}" for label, number in self.elections.items()),
                *self.log_lines,
            ]
        )


def features(session: Session) -> str:
    """Every feature, on the tarball and without simulated hardware, worst first. Takes up to 30 minutes beside etcd."""
    began, chosen = time.monotonic(), session.chosen(row.name for row in ROWS)
    if not chosen:
        raise SystemExit("--only matches none of these rows:\n" + "\n".join(row.name for row in ROWS))
    session.install_tarballs()
    race = Race(session)
    for setup, rows in itertools.groupby((row for row in ROWS if row.name in chosen), lambda row: row.setup):
        with race.running(setup):
            for row in rows:
                print(f"== {row.name}, after {time.monotonic() - began:.0f} s", flush=True)
                try:
                    race.measure(row)
                except (RuntimeError, OSError, subprocess.CalledProcessError) as failure:
                    session.misses.append(f"{row.name}: {failure}")
    return f"{race.report()}\ntook {time.monotonic() - began:.0f} s"
