"""Applications on real client libraries, and what they notice of a fault.

An application writes one key, watches it, holds a lock, and reads the lock's key. A second client only watches. They
run in clients.go or raftkv.bench.clients, which print "done" after each of these commands:

  open LIBRARY NAME ENDPOINTS WRITERS    starts an application
  fetch NAME KEY                         makes the application that was opened last also read this key, over and over
  follow NAME ENDPOINTS WATCHES          starts one kv-client that only writes a key, and watches it that many times
  pause MILLIS                           sets the time between the calls of each writer and reader
  finish                                 ends the writers and readers
  close                                  closes all clients

All other lines are reports, "MILLIS NAME WHAT DETAIL". MILLIS is only for the log, because the system clock can jump.

  put VALUE, get COUNT           a call succeeded
  fetched COUNT                  so did a read of `fetch`
  watch-N VALUE                  a watch of `follow` delivered a value
  event VALUE, observed VALUE    the application's watch, or the second client's, delivered a value
  failed WHY, lost WHY           a call or a watch failed; the library gave up the lock
  ended WATCH                    a watch of the Go client ended for good
  took MILLIS HAS_FAILED         a call of the Go client ended
"""

import contextlib
import itertools
import os
import queue
import subprocess
import threading
import time
from collections import defaultdict
from collections.abc import Callable, Generator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from cluster import SOURCE_TREE, Cluster, R, each, seconds_until
from hardware import Host

PORT, CLIENT_PORT, PROXY_PORT = 2379, 2479, 9000
KV_CLIENTS = ("three addresses", "one name", "HAProxy")
ETCD_CLIENTS = ("Go", "jetcd")
# Its watches require a leader, as those of etcdctl and Kubernetes do.
ONE_ENDPOINT = "Go with one endpoint"
GO_CLIENT = SOURCE_TREE / "bench/target/peers/go-client"
PAUSE_MS, BURST_PAUSE_MS = 200, 5
CATCH_UP_SECONDS = 5
WATCHES = ("event", "observed")
HAPROXY = f"""
defaults
  mode tcp
  balance roundrobin
  timeout connect 1s
  timeout check 1s
  timeout client 1h
  timeout server 1h
  retries 2
  option redispatch 1
  default-server check inter 500ms fall 2 rise 1
listen raftkv
  bind 127.0.0.1:{PROXY_PORT}
  option httpchk GET /readyz
"""


class Damage(NamedTuple):
    failed_calls: int
    lost_locks: int
    missed_events: int
    pause_seconds: float

    @staticmethod
    def total(parts: list["Damage"]) -> "Damage":
        failed, lost, missed, pauses = zip(*parts, strict=True)
        return Damage(sum(failed), sum(lost), sum(missed), max(pauses))


class Reports:
    """The time and detail of everything that one application has reported."""

    def __init__(self) -> None:
        self.of: dict[str, list[tuple[float, str]]] = defaultdict(list)

    def is_working(self) -> bool:
        return all(self.of[what] for what in ("put", "get", *WATCHES))

    def missed_events(self) -> int:
        written = {value for _, value in self.of["put"]}
        return sum(len(written - {value for _, value in self.of[watch]}) for watch in WATCHES)

    def failures_after(self, begin: float) -> int:
        return sum(at > begin for at, _ in self.of["failed"])

    def damage(self, begin: float, end: float) -> Damage:
        """A pause is a time in which the writers, the reader or one of the watches had no success."""
        pause = 0.0
        for what in "put", "get", *WATCHES:
            times = sorted([begin, end, *(at for at, _ in self.of[what] if begin < at < end)])
            pause = max(pause, *(later - earlier for earlier, later in itertools.pairwise(times)))
        is_lost = bool(self.of["lost"]) or any(count == "0" for _, count in self.of["get"])
        return Damage(self.failures_after(0), int(is_lost), self.missed_events(), pause)


def endpoints(cluster: Cluster, port: int = CLIENT_PORT, first: int = 0) -> str:
    scheme = "https" if cluster.certificates else "http"
    port = PORT if cluster.system.is_etcd else port
    return ",".join(f"{scheme}://{address}:{port}" for address in addresses(cluster, first))


def addresses(cluster: Cluster, first: int) -> list[str]:
    return [node.host.address for node in cluster.founders[first:] + cluster.founders[:first]]


@contextlib.contextmanager
def on_spare_host(
    cluster: Cluster, name: str, *command: object, host: Host | None = None
) -> Generator[subprocess.Popen[str]]:
    """Runs a command on the given host, or else on the last one."""
    with (cluster.logs / f"{cluster.name}-{name}.log").open("a") as log:
        words = (host or cluster.nodes[-1].host).within_limits(*command)
        with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True) as process:
            try:
                yield process
            finally:
                process.kill()


class Driver:
    """A running clients.go or raftkv.bench.clients."""

    def __init__(self, process: subprocess.Popen[str], reports: dict[str, Reports], log: Path) -> None:
        self.process = process
        self.reports = reports
        self.log = log
        self.responses: queue.Queue[bool] = queue.Queue()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        assert self.process.stdout
        with self.log.open("a", buffering=1) as log, contextlib.suppress(ValueError):  # the pipe was closed
            for line in self.process.stdout:
                if line == "done\n":
                    self.responses.put(True)
                    continue
                _, name, what, detail = line.rstrip("\n").split(" ", 3)
                if reports := self.reports.get(name):
                    reports.of[what].append((time.monotonic(), detail))
                    log.write(line)
        self.responses.put(False)

    def ask(self, *words: object, timeout: float = 60) -> None:
        print(*words, file=self.process.stdin, flush=True)
        with contextlib.suppress(queue.Empty):
            if self.responses.get(timeout=timeout):
                return
        raise RuntimeError(f"the client ended or hung in {words}; see the logs beside {self.log}")


def java_command(main: str, *options: str, first: Sequence[Path] = ()) -> list[object]:
    """Runs a class of raftkv.bench.clients. The jars in `first` override this tree's libraries."""
    target = SOURCE_TREE / "bench/target"
    java = Path(os.environ["JAVA_HOME"], "bin/java") if "JAVA_HOME" in os.environ else "java"
    jvm = ["-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", *options]
    classes = ":".join(map(str, [*first, target / "classes", target / "lib/*"]))
    return [java, *jvm, "-cp", classes, f"raftkv.bench.clients.{main}"]


def start_driver(
    undo: contextlib.ExitStack,
    cluster: Cluster,
    reports: dict[str, Reports],
    name: str,
    *command: object,
    host: Host | None = None,
) -> Driver:
    if not GO_CLIENT.is_file() or not (SOURCE_TREE / "bench/target/lib").is_dir():
        raise SystemExit("run `bench/peers.sh go-client` and `mvn -B -DskipTests -Pclients package` first")
    tls = filter(None, [cluster.client_files])
    process = undo.enter_context(on_spare_host(cluster, name, *command, *tls, host=host))
    return Driver(process, reports, cluster.logs / f"{cluster.name}-{name}-reports.log")


class Applications:
    """Three applications for each client, each of which tries another node first. So every node has some."""

    def __init__(self, undo: contextlib.ExitStack, cluster: Cluster, clients: tuple[str, ...]) -> None:
        self.undo = undo
        self.cluster = cluster
        self.clients = [it for it in clients if not (cluster.system.is_etcd and it in KV_CLIENTS)]
        self.reports: dict[str, Reports] = {}
        self.by_client: dict[str, list[Reports]] = {}
        self.numbers = itertools.count()
        self.begin = 0.0
        home = cluster.nodes[-1].host.home
        records = (f"{address} kv{first}.test\n" for first in range(3) for address in addresses(cluster, first))
        (home / "hosts").write_text("".join(records))
        self.go = start_driver(undo, cluster, self.reports, "go", GO_CLIENT)
        java = java_command("Applications", f"-Djdk.net.hosts.file={home}/hosts")
        self.java = start_driver(undo, cluster, self.reports, "java", *java)
        if "HAProxy" in self.clients:
            servers = (f"  server {address} {address}:{PORT}\n" for address in addresses(cluster, 0))
            (home / "haproxy.cfg").write_text(HAPROXY + "".join(servers))
            undo.enter_context(on_spare_host(cluster, "haproxy", "haproxy", "-db", "-f", home / "haproxy.cfg"))

    def _ask_all(self, *words: object) -> None:
        each((self.go, self.java), lambda driver: driver.ask(*words))

    def open(self, writers: int, port: int = CLIENT_PORT) -> None:
        """kv-client always uses --port, where no node helps it by closing its connections."""
        self._ask_all("pause", PAUSE_MS)
        self.by_client = {client: [] for client in self.clients}
        for client, first in itertools.product(self.clients, range(3)):
            library, where = {
                "three addresses": ("kv-client", ",".join(f"{it}:{PORT}" for it in addresses(self.cluster, first))),
                "one name": ("kv-client", f"kv{first}.test:{PORT}"),
                "HAProxy": ("kv-client", f"127.0.0.1:{PROXY_PORT}"),
                ONE_ENDPOINT: ("Go-requiring-leader", endpoints(self.cluster, port, first).split(",")[0]),
            }.get(client, (client, endpoints(self.cluster, port, first)))
            name = f"{client.replace(' ', '-')}-{next(self.numbers)}"
            self.reports[name] = Reports()
            self.by_client[client].append(self.reports[name])
            (self.go if library.startswith("Go") else self.java).ask("open", library, name, where, writers)
        if seconds_until(lambda: all(map(Reports.is_working, self.reports.values())), 30) > 30:
            raise RuntimeError(f"the applications on {self.cluster.name} do not work")
        self.begin = time.monotonic()

    def in_burst(self, fault: Callable[[], R]) -> R:
        """Calls follow each other closely in the fault's first second, so that it meets some in flight."""
        self._ask_all("pause", BURST_PAUSE_MS)
        time.sleep(PAUSE_MS / 1000)
        with ThreadPoolExecutor(1) as pool:
            result = pool.submit(fault)
            time.sleep(1)
            self._ask_all("pause", PAUSE_MS)
            return result.result()

    def close(self) -> dict[str, Damage]:
        end = time.monotonic()
        self._ask_all("finish")
        seconds_until(lambda: not any(map(Reports.missed_events, self.reports.values())), CATCH_UP_SECONDS)
        # Closing fails watches and ends locks, which must not count.
        self.reports.clear()
        self._ask_all("close")
        return {
            client: Damage.total([reports.damage(self.begin, end) for reports in its])
            for client, its in self.by_client.items()
        }
