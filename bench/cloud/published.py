"""Measures every figure of docs/benchmarks.md and the README, by rows of the other cases."""

import os
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import features
import memory_use
import outages
import overload
import speed
import starts
import steadiness
import timeline
from cluster import SOURCE_TREE
from hardware import run
from session import Session


class Part(NamedTuple):
    """A case, and a pattern for its rows."""

    case: Callable[[Session], str | None]
    rows: str = ""
    rounds: int | None = None


PARTS = {
    "zones": Part(speed.zones),
    "follower": Part(speed.follower),
    "features": Part(features.features),
    "quiet-start": Part(starts.quiet_start),
    "restarts": Part(starts.restarts),
    "failover": Part(steadiness.failover),
    "timeline": Part(timeline.timeline, rounds=1),
    "faults": Part(outages.faults, "leader: (?!machine lost)"),
    "overload": Part(overload.overload, "spike|5 times|all frozen|TLS herd"),
    "footprint": Part(memory_use.footprint),
}


def heading(session: Session) -> str:
    commit = run("git", "-C", SOURCE_TREE, "describe", "--always", "--dirty", "--exclude=*").strip()
    others = (run(it.path, "--version").splitlines()[0] if it.is_etcd else it.label for it in session.systems[1:])
    processor = "".join(re.findall(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())[:1])
    return (
        "# The output of `bench/run all`\n\n"
        f"Commit {commit}; {'; '.join(others)}; {os.cpu_count()} cores, {processor}.\n"
        "A cell has the median and the range of the rounds. A ratio above 1 means that raftkv is better."
    )


def published(session: Session) -> str:
    """Every published figure, in about 90 minutes beside etcd. Writes all.txt and timeline.svg. --only names cases."""
    began, sections = time.monotonic(), [heading(session)]
    session.install_tarballs()
    for name in session.chosen(PARTS):
        part, part_began = PARTS[name], time.monotonic()
        rounds = part.rounds or session.rounds
        own = Session(session.systems, rounds, session.seconds, part.rows, session.work, session.logs)
        try:
            table = part.case(own) or own.table()
        except (RuntimeError, subprocess.CalledProcessError) as failure:
            table = "It did not finish."
            own.misses.append(str(failure))
        session.misses += (f"{name}: {miss}" for miss in own.misses)
        title = f"## {name}, in {time.monotonic() - part_began:.0f} s"
        sections += [title, table, *(f"MISSED: {miss}" for miss in own.misses)]
        print(title, table, sep="\n", flush=True)
    report = "\n\n".join([*sections, f"All took {(time.monotonic() - began) / 60:.0f} minutes."])
    (session.logs / "all.txt").write_text(f"{report}\n")
    return report
