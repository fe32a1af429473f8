"""How much of their CPU time JVMs spend on compiling, and a warm-up that lasts until that is little."""

import contextlib
import time
from collections.abc import Callable
from pathlib import Path

# Below this share, code counts as compiled.
WARM_SHARE = 0.1


def ticks_of(stat: str) -> int:
    user, system = stat.rpartition(")")[2].split()[11:13]
    return int(user) + int(system)


def compiler_ticks(pid: int) -> dict[str, int]:
    """By thread, because the JVM ends idle compiler threads."""
    ticks: dict[str, int] = {}
    for thread in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if " CompilerThre)" in (stat := (thread / "stat").read_text()):
                ticks[thread.name] = ticks_of(stat)
    return ticks


class CompilerShare:
    """Counts from its creation. Each group of process ids, such as a cluster's nodes, is judged by itself."""

    def __init__(self, groups: list[list[int]]) -> None:
        self.groups = groups
        self.before = [self._sample(group) for group in groups]

    @staticmethod
    def _sample(pids: list[int]) -> tuple[int, dict[str, int]]:
        total = sum(ticks_of(Path(f"/proc/{pid}/stat").read_text()) for pid in pids)
        return total, {thread: ticks for pid in pids for thread, ticks in compiler_ticks(pid).items()}

    def highest(self) -> float:
        shares = [0.0]
        for group, (total_before, compilers_before) in zip(self.groups, self.before, strict=True):
            total, compilers = self._sample(group)
            compiling = sum(ticks - compilers_before.get(thread, 0) for thread, ticks in compilers.items())
            shares.append(compiling / max(1, total - total_before))
        return max(shares)


def warm_up(groups: list[list[int]], work: Callable[[], object], period: float, limit: float) -> float:
    """Repeats the work until the compilers are done, or for `limit` seconds. Returns their share of the last period.

    Without a JVM, it works once.
    """
    end = time.monotonic() + limit
    while True:
        compilers, period_end = CompilerShare(groups), time.monotonic() + period
        work()
        while groups and time.monotonic() < period_end:
            work()
        if (share := compilers.highest()) < WARM_SHARE or time.monotonic() >= end:
            return share
