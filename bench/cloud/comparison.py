"""Compares this tree with the newest release, by rows of the other cases."""

import re
import statistics
from collections.abc import Callable, Iterator
from typing import NamedTuple

import outages
import overload
import slowness
import speed
import starts
from session import THIS_TREE, Session, summary


class Noise(NamedTuple):
    """How far the medians of two equal trees can be apart: by a factor, and then by an amount."""

    factor: float = 1
    amount: float = 0
    is_more_better: bool = False

    def is_exceeded(self, ours: list[float], theirs: list[float]) -> bool:
        """Whether our median is worse by more than this noise. For a speed, the middle halves must also be apart."""
        high, low = map(sorted, (theirs, ours) if self.is_more_better else (ours, theirs))
        are_apart = self.factor == 1 or high[len(high) // 4] > low[-1 - len(low) // 4]
        return are_apart and statistics.median(high) > statistics.median(low) * self.factor + self.amount


class Part(NamedTuple):
    """A case, a pattern for its rows, and the noise of the figures that match each pattern."""

    case: Callable[[Session], object]
    rows: str
    figures: dict[str, Noise]
    rounds: int | None = None


# Each noise lies above the ratios that a release has to itself: `bench/run compare --tree RELEASE again=RELEASE`.
PARTS = {
    "warm": Part(speed.warm, "", {"p50 ms|CPU": Noise(1.2), "s/s": Noise(1.2, is_more_better=True)}),
    "start": Part(
        starts.quiet_start,
        "",
        {"failed puts": Noise(), "p50 ms|CPU ms|quorum is back": Noise(1.15), "p99 ms": Noise(1.6)},
    ),
    "overload": Part(
        overload.overload,
        "spike|2 times|starved leader",
        {
            "calls per second|served": Noise(1.5, is_more_better=True),
            "lost leases|failed calls|nodes that ended|elections": Noise(),
            "p99|all are in": Noise(1.5, 0.5),
            "recovery": Noise(1.5, 5),
        },
    ),
    # These count losses, which need no repetition.
    "faults": Part(
        outages.faults,
        "leader: (stopped|killed)",
        {
            "lost locks|stopped.*(failed|missed)|(addresses|name|HAProxy): (failed|missed)": Noise(),
            "longest pause": Noise(2, 2),
        },
        rounds=1,
    ),
    "slow node": Part(slowness.slow_node, "", {"lost locks|missed events": Noise()}, rounds=1),
}


def regressions(part: Part, figures: dict[str, dict[str, list[float]]], ours: str, theirs: str) -> Iterator[str]:
    for pattern, noise in part.figures.items():
        names = [name for name in figures if re.search(pattern, name)]
        if not names:
            yield f"no figure matches '{pattern}'"
        for name in names:
            new, old = figures[name][ours], figures[name][theirs]
            if noise.is_exceeded(new, old):
                yield f"{name}: {summary(new)}, but {theirs} has {summary(old)}"


def compare(session: Session) -> str:
    """Speed, starts, overload and faults beside another version. Fails if a figure is worse beyond its noise."""
    others = session.systems[1:]
    if not others or any(other.is_etcd for other in others) or not session.chosen(PARTS):
        raise SystemExit(f"name another version as LABEL=TREE; --only chooses among {', '.join(PARTS)}")
    session.install_tarballs()
    tables: list[str] = []
    for name in session.chosen(PARTS):
        part = PARTS[name]
        # The case's own limits do not count here, because the release may miss them too.
        own = Session(session.systems, part.rounds or session.rounds, 0, part.rows, session.work, session.logs)
        part.case(own)
        tables.append(own.table())
        for other in others:
            session.misses += regressions(part, own.figures, THIS_TREE, other.label)
    return "\n\n".join(tables)
