"""The README's chart: what one client sees through a rolling restart and a killed leader."""

import contextlib
import math
import signal
import time
from typing import NamedTuple

from applications import GO_CLIENT, Driver, Reports, endpoints, on_spare_host
from cluster import Cluster
from outages import OPTIONS, await_ready
from session import THIS_TREE, Session
from speed import warm_up

SECONDS = 70
# When each node is restarted, the leader last; and when the leader is killed.
RESTARTS, KILL = (5, 20, 35), 55
WIDTH, PANEL, LEFT, TOP = 860, 190, 64, 30
PLOT_WIDTH, PLOT_HEIGHT = WIDTH - LEFT - 16, PANEL - TOP - 30
BUCKET_SECONDS = 0.1
DECADES = ("1 ms", "10 ms", "100 ms", "1 s", "10 s")


class Call(NamedTuple):
    start: float
    ms: float
    has_failed: bool


def observe(cluster: Cluster) -> list[Call]:
    """The client has four writers and a reader, which pause for 20 ms after each call."""
    reports = Reports()
    with on_spare_host(cluster, "go", GO_CLIENT) as process:
        client = Driver(process, {"chart": reports}, cluster.logs / f"{cluster.name}-reports.log")
        client.ask("pause", 20)
        client.ask("open", "Go", "chart", endpoints(cluster), 4)
        begin = time.monotonic()

        def at(second: float) -> None:
            if time.monotonic() > begin + second:
                raise RuntimeError(f"a restart of {cluster.name} took too long for the chart")
            time.sleep(begin + second - time.monotonic())

        leader = cluster.leader()
        for second, node in zip(RESTARTS, sorted(cluster.founders, key=lambda it: it is leader), strict=True):
            at(second)
            node.stop(signal.SIGTERM)
            await_ready(node)
        leader = cluster.leader()
        at(KILL)
        leader.stop()
        at(SECONDS)
        client.ask("finish")
    calls = [(end, *detail.split()) for end, detail in reports.of["took"]]
    return [Call(end - begin - float(ms) / 1000, float(ms), failed == "true") for end, ms, failed in calls]


def x_of(second: float) -> float:
    return LEFT + PLOT_WIDTH * min(max(second / SECONDS, 0), 1)


def y_of(ms: float) -> float:
    return TOP + PLOT_HEIGHT * (1 - min(math.log10(max(ms, 1)) / (len(DECADES) - 1), 1))


def text(x: float, y: float, words: str, attributes: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" {attributes}>{words}</text>'


def panel(title: str, calls: list[Call]) -> list[str]:
    slowest: dict[int, float] = {}
    for call in calls:
        bucket = int(call.start / BUCKET_SECONDS)
        slowest[bucket] = max(call.ms, slowest.get(bucket, 0))
    failed = [call for call in calls if call.has_failed]
    summary = f"{len(failed)} of {len(calls):,} calls failed; the slowest took {max(slowest.values()):,.0f} ms"
    shapes = [text(LEFT, 18, f'<tspan font-weight="bold">{title}</tspan>: {summary}')]
    for decade, label in enumerate(DECADES):
        y = y_of(10**decade)
        shapes.append(f'<path d="M{LEFT} {y:.0f}h{PLOT_WIDTH}" stroke="#ddd"/>')
        shapes.append(text(LEFT - 6, y + 4, label, 'text-anchor="end"'))
    events = "follower restarts", "follower restarts", "leader restarts", "leader is killed"
    for second, label in zip((*RESTARTS, KILL), events, strict=True):
        shapes.append(f'<path d="M{x_of(second):.0f} {TOP}v{PLOT_HEIGHT + 6}" stroke="#888" stroke-dasharray="3"/>')
        shapes.append(text(x_of(second) - 4, PANEL - 10, f"{second} s: {label}"))
    bars = "".join(f"M{x_of(at * BUCKET_SECONDS):.1f} {y_of(1):.0f}V{y_of(ms):.0f}" for at, ms in slowest.items())
    shapes.append(f'<path d="{bars}" stroke="#2b6cb0" stroke-width="1.2"/>')
    return shapes + [f'<circle cx="{x_of(it.start):.0f}" cy="{y_of(it.ms):.0f}" r="4" fill="#d22"/>' for it in failed]


def panels(contents: list[list[str]]) -> str:
    """A picture with these panels, from top to bottom."""
    height = PANEL * len(contents)
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}" style="font: 13px sans-serif">',
        f'<rect width="{WIDTH}" height="{height}" fill="#fff"/>',
    ]
    for row, shapes in enumerate(contents):
        lines += [f'<g transform="translate(0 {row * PANEL})">', *shapes, "</g>"]
    return "\n".join([*lines, "</svg>\n"])


def timeline(session: Session) -> None:
    """etcd's Go client through a rolling restart and a killed leader. Draws timeline.svg, of the first round."""
    runs: dict[str, list[Call]] = {}
    for system in session.in_turns(session.systems):
        with contextlib.ExitStack() as undo:
            cluster = undo.enter_context(session.cluster(system, spare=1))
            for node in cluster.founders:
                node.start(*OPTIONS)
            for node in cluster.founders:
                await_ready(node)
            warm_up(cluster)
            calls = observe(cluster)
        runs.setdefault(system.label, calls)
        for name, part in ("rolling restart", False), ("leader killed", True):
            its = [call for call in calls if (call.start + call.ms / 1000 >= KILL) == part]
            session.record(cluster, f"{name}: failed calls", sum(call.has_failed for call in its))
            session.record(cluster, f"{name}: slowest call, ms", max(call.ms for call in its))
    contents = [panel("raft-kv" if label == THIS_TREE else label, calls) for label, calls in runs.items()]
    (session.logs / "timeline.svg").write_text(panels(contents))
