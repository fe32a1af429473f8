"""Many clients of one cluster: a load of puts and gets, lease holders, quiet clients and newcomers.

They run in crowd.go and raftkv.bench.clients.Crowd, which speak the protocol of applications.py. Go obeys these:

  connect ENDPOINTS COUNT                 opens the load's clients, each with one of the endpoints
  hold COUNT ENDPOINTS...                 opens clients, each with one of the lists, that keep a lease or report "lost"
  get TIMES                               each of the load's clients reads a key that often, or reports "failed"
  watch-quietly STREAMS WATCHES           each watches "quiet": "watching", "admitted" or "refused", "event-BYTES",
                                          and "compacted" or "ended" if a watch stops
  quiet ENDPOINTS                         opens a client for each endpoint, which reports "took" for each call
  begin                                   starts the load's clock
  offer PER_SECOND DEADLINE ATTEMPTS      starts calls at that rate, however many are in flight
  pace ENDPOINTS PER_SECOND               the same for the puts of one more client, which reports "took" for each
  saturate IN_FLIGHT                      keeps that many calls in flight
  arrive, arrive-by-http ENDPOINTS COUNT  opens clients at once, which report "in" after their first success
  count SECONDS                           reports "calls SECOND OFFERED SERVED", by the second in which they began

Each kv-client gets all endpoints, so it has "connect ENDPOINTS DEADLINE", "hold ENDPOINTS", "quiet ENDPOINTS" and
"offer PER_SECOND ATTEMPTS" instead.
"""

import contextlib
import time
from typing import NamedTuple

from applications import (
    CLIENT_PORT,
    GO_CLIENT,
    PORT,
    Reports,
    addresses,
    endpoints,
    java_command,
    start_driver,
)
from cluster import Cluster, each

GO_LOADERS, KV_LOADERS_PER_PORT = 24, 2
QUIET_PAUSE_MS = 1000


class Call(NamedTuple):
    """Of a quiet client. The start is on the load's clock."""

    start: float
    seconds: float
    has_failed: bool


class Outcome(NamedTuple):
    """The load's calls are counted by the second in which they began.

    The expiries are the times of those losses whose holder had no response to a renewal for a whole TTL.
    """

    offered: list[int]
    served: list[int]
    quiet: list[Call]
    lost_leases: int
    expiries: list[float]
    elections: int


class Crowd:
    """On raft-kv, each kind of client uses both ports. kv-client joins in unless the cluster has TLS."""

    def __init__(self, undo: contextlib.ExitStack, cluster: Cluster) -> None:
        self.cluster = cluster
        self.reports = Reports()
        self.by_name = {"crowd": self.reports}
        self.go = start_driver(undo, cluster, self.by_name, "go", GO_CLIENT)
        # The load can keep its own process from renewing leases.
        self.bystanders = start_driver(undo, cluster, self.by_name, "go-bystanders", GO_CLIENT)
        self.java = None
        if not cluster.system.is_etcd and not cluster.certificates:
            self.java = start_driver(undo, cluster, self.by_name, "java", *java_command("Crowd", "-Xmx1g"))
        self.drivers = [driver for driver in (self.go, self.bystanders, self.java) if driver]
        self.endpoints = f"{endpoints(cluster, PORT)},{endpoints(cluster, CLIENT_PORT)}"
        self.kv_client_share = 0.25 if self.java else 0.0
        self.deadline = 0
        self.term = 0
        self.zero = 0.0

    def _ask_all(self, *words: object) -> None:
        each(self.drivers, lambda driver: driver.ask(*words))

    def open(self, holders: int, deadline: int) -> None:
        """The deadline is that of the load's calls, in seconds."""
        self.deadline = deadline
        self.reports = self.by_name["crowd"] = Reports()
        self.bystanders.ask("pause", QUIET_PAUSE_MS)
        self.go.ask("connect", self.endpoints, GO_LOADERS)
        lists = (endpoints(self.cluster, port, first) for port in (PORT, CLIENT_PORT) for first in range(3))
        self.bystanders.ask("hold", holders, *lists)
        self.bystanders.ask("quiet", self.endpoints)
        if self.java:
            for port in PORT, CLIENT_PORT:
                nodes = ",".join(f"{address}:{port}" for address in addresses(self.cluster, 0))
                for _ in range(KV_LOADERS_PER_PORT):
                    self.java.ask("connect", nodes, deadline)
                self.java.ask("hold", nodes)
                self.java.ask("quiet", nodes)

    def begin(self) -> None:
        self.term = self.cluster.term()
        self._ask_all("begin")
        self.zero = time.monotonic()

    def now(self) -> float:
        return time.monotonic() - self.zero

    def wait_until(self, second: float) -> None:
        time.sleep(max(0, second - self.now()))

    def offer(self, per_second: float, attempts: int = 1) -> None:
        self.go.ask("offer", round(per_second * (1 - self.kv_client_share)), self.deadline, attempts)
        if self.java:
            self.java.ask("offer", round(per_second * self.kv_client_share), attempts)

    def newcomers(self) -> int:
        return len(self.reports.of["in"])

    def finish(self, seconds: int) -> Outcome:
        """Ends the calls after that time on the load's clock, and closes the clients."""
        self.wait_until(seconds)
        self._ask_all("finish")
        self._ask_all("count", seconds)
        offered, served = [0] * seconds, [0] * seconds
        for _, detail in self.reports.of["calls"]:
            second, begun, succeeded = map(int, detail.split())
            offered[second] += begun
            served[second] += succeeded
        took = [(end - self.zero, *detail.split()[:2]) for end, detail in self.reports.of["took"]]
        quiet = [Call(end - float(ms) / 1000, float(ms) / 1000, failed == "true") for end, ms, failed in took]
        lost = len(self.reports.of["lost"])
        expiries = [at - self.zero for at, why in self.reports.of["lost"] if why.endswith("UNCONFIRMED")]
        # Closing ends the leases, which must not count.
        self.by_name.clear()
        self._ask_all("close")
        elections = self.cluster.term() - self.term
        return Outcome(offered, served, [call for call in quiet if call.start >= 0], lost, expiries, elections)
