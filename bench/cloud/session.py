"""One run of a case: its clusters, the figures that it records, and the limits that this tree must keep."""

import contextlib
import os
import re
import statistics
import threading
from collections import defaultdict
from collections.abc import Generator, Iterable, Iterator
from pathlib import Path

from cluster import Cluster, System, T, each
from hardware import run

THIS_TREE = "raftkv"


class Session:
    def __init__(self, systems: list[System], rounds: int, seconds: int, only: str, work: Path, logs: Path) -> None:
        self.systems = systems
        self.rounds = rounds
        self.seconds = seconds
        self.only = only
        self.work = work
        self.logs = logs
        self.misses: list[str] = []
        self.figures: dict[str, dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
        self._rates: set[str] = set()
        self._lock = threading.Lock()

    def install_tarballs(self) -> None:
        """Replaces each tree by its tarball, whose nodes have the AOT cache and native cryptography."""
        self.systems = [installed(system, self.work) for system in self.systems]

    @contextlib.contextmanager
    def cluster(
        self,
        system: System,
        *,
        size: int = 3,
        spare: int = 0,
        mtu: int = 9001,
        tls: bool = False,
        is_simulated: bool = True,
    ) -> Generator[Cluster]:
        """Yields a cluster whose nodes have not started."""
        with contextlib.ExitStack() as undo:
            yield Cluster(
                undo, system, self.work, self.logs, size=size, spare=spare, mtu=mtu, tls=tls, is_simulated=is_simulated
            )

    @contextlib.contextmanager
    def clusters(
        self,
        *options: str,
        size: int = 3,
        spare: int = 0,
        mtu: int = 9001,
        tls: bool = False,
        is_simulated: bool = True,
    ) -> Generator[list[Cluster]]:
        """Yields a running cluster of each system."""
        with contextlib.ExitStack() as undo:
            clusters = [
                undo.enter_context(
                    self.cluster(it, size=size, spare=spare, mtu=mtu, tls=tls, is_simulated=is_simulated)
                )
                for it in self.systems
            ]
            each(clusters, lambda cluster: cluster.start(*options))
            yield clusters

    def chosen(self, rows: Iterable[str]) -> list[str]:
        return [row for row in rows if re.search(self.only, row)]

    def in_turns(self, rivals: list[T]) -> Iterator[T]:
        """Yields each cluster or system once per round, and another one first each time."""
        for first in range(self.rounds):
            yield from rotated(rivals, first)

    def record(self, cluster: Cluster, name: str, value: float, at_most: float | None = None) -> None:
        """The limit applies only to this tree. Limits are counts or generous deadlines, never speeds."""
        label = cluster.system.label
        with self._lock:
            self.figures[name][label].append(value)
            print(f"{label}: {name}: {format_number(value)}", flush=True)
            if at_most is not None and label == THIS_TREE and value > at_most:
                self.misses.append(f"{name}: {format_number(value)}, but at most {at_most} is allowed")

    def record_rate(self, cluster: Cluster, name: str, value: float) -> None:
        """Records a figure of which more is better. Of all others, less is."""
        self._rates.add(name)
        self.record(cluster, name, value)

    def table(self) -> str:
        """Each system's median and range, and the ratio of the medians, which is above 1 if this tree is better."""
        others = [system.label for system in self.systems if system.label != THIS_TREE]
        rows = [["", THIS_TREE, *(title for other in others for title in (other, "ratio"))]]
        for name, values in self.figures.items():
            ours = values[THIS_TREE]
            rows.append([name, summary(ours)])
            for other in others:
                mine, theirs = (statistics.median(it or [0]) for it in (ours, values[other]))
                ratio = f"{mine / theirs if name in self._rates else theirs / mine:.2f}" if mine and theirs else ""
                rows[-1] += [summary(values[other]), ratio]
        return markdown(*rows)


def installed(system: System, work: Path) -> System:
    """Installs a tree's tarball as the manual says, once."""
    home = work / f"installed-{system.label}"
    if system.is_etcd or system.path == home:
        return system
    tarball = max(system.path.glob("dist/target/raftkv-*.tar.gz"), key=os.path.getmtime, default=None)
    if not tarball or os.path.getmtime(tarball) < os.path.getmtime(system.path / "kv-server/target/kv-server.jar"):
        raise SystemExit(f"{system.path} has no current tarball: run `mvn -B -DskipTests -Pdist,clients package` there")
    home.mkdir()
    run("tar", "-xzf", tarball, "-C", home, "--strip-components=1")
    run(home / "bin/make-archives")
    return System(system.label, home)


def rotated(rivals: list[T], first: int) -> list[T]:
    return [rivals[(first + offset) % len(rivals)] for offset in range(len(rivals))]


def markdown(titles: list[str], *rows: list[str]) -> str:
    return "\n".join(f"| {' | '.join(row)} |" for row in (titles, ["---"] * len(titles), *rows))


def format_number(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def summary(values: list[float]) -> str:
    if len(set(values)) < 2:
        return "".join(map(format_number, set(values)))
    low, median, high = (format_number(pick(values)) for pick in (min, statistics.median, max))
    return f"{median} ({low} to {high})"
