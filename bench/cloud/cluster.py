"""A cluster of raft-kv or etcd on simulated machines. Both get the same hardware and the same client."""

import contextlib
import http.client
import itertools
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar

from hardware import GP3, Device, Host, Speed, run

T = TypeVar("T")
R = TypeVar("R")
SOURCE_TREE = Path(__file__).resolve().parents[2]
ZONES_MS = 1.5
# The default since etcd 3.6.
ETCD_SNAPSHOT_COUNT = 10_000
KEY = {"key": "eA=="}
cluster_numbers = itertools.count(1)


def together(*jobs: Callable[[], R]) -> list[R]:
    with ThreadPoolExecutor(len(jobs)) as pool:
        return [future.result() for future in [pool.submit(job) for job in jobs]]


def each(items: Iterable[T], job: Callable[[T], R]) -> list[R]:
    return together(*[lambda item=item: job(item) for item in items])


def debian_program(name: str) -> Path:
    """Finds etcd or etcdctl."""
    variable = f"{name.upper()}_BIN"
    binary = Path(os.environ.get(variable, SOURCE_TREE / "bench/target/peers/etcd/usr/bin" / name))
    if not binary.is_file():
        raise SystemExit(f"no {name}: run `bench/peers.sh {name}`, or set {variable}")
    return binary


def seconds_until(condition: Callable[[], object], patience: float, pause: float = 0.05) -> float:
    """Returns infinity if the condition does not hold in time."""
    begin = time.monotonic()
    while time.monotonic() - begin < patience:
        if condition():
            return time.monotonic() - begin
        time.sleep(pause)
    return float("inf")


@dataclass(frozen=True)
class System:
    """A built source tree of raft-kv, or etcd's binary."""

    label: str
    path: Path

    @property
    def is_etcd(self) -> bool:
        return self.label == "etcd"


@dataclass(frozen=True)
class Result:
    """What load.c prints. gap_ms is the longest time without a success. "Early" is the first five seconds."""

    ok: int
    failed: int
    seconds: float
    p50_ms: float
    p99_ms: float
    early_p99_ms: float
    later_p99_ms: float
    gap_ms: float

    @property
    def per_second(self) -> float:
        return self.ok / self.seconds


class Node:
    def __init__(self, cluster: "Cluster", host: Host) -> None:
        self.cluster = cluster
        self.host = host
        self.id = host.number
        self.system = cluster.system
        self.process: subprocess.Popen[bytes] | None = None

    def start(self, *options: str) -> None:
        command = self._etcd_command() if self.system.is_etcd else [*self._raftkv_command(), *options]
        environment = {name: value for name, value in os.environ.items() if not name.startswith("ETCD_")}
        environment |= self.cluster.environment
        environment["KV_JAVA_OPTS"] = f"-Xlog:gc:file={self._file('gc')} {environment.get('KV_JAVA_OPTS', '')}"
        with self._file("log").open("a") as log:
            self.process = subprocess.Popen(
                self.host.within_limits(*command, "--data-dir", self.host.volume / "data"),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env=environment,
            )

    def _file(self, suffix: str) -> Path:
        return self.cluster.logs / f"{self.cluster.name}-{self.id}.{suffix}"

    def log(self, start: int = 0) -> str:
        """Has one character for each byte, so the length of an earlier result can be the start."""
        with self._file("log").open("rb") as file:
            file.seek(start)
            return file.read().decode("ascii", "replace")

    def has_aot_cache(self) -> bool:
        assert self.process
        return ".aot" in Path(f"/proc/{self.process.pid}/maps").read_text()

    def pauses(self) -> list[tuple[str, float]]:
        """The cause and the milliseconds of each GC pause since the node's start."""
        lines = "" if self.system.is_etcd else self._file("gc").read_text()
        return [(cause, float(ms)) for cause, ms in re.findall(r" Pause (.*) ([0-9.]+)ms$", lines, re.MULTILINE)]

    def cpu_seconds(self) -> float:
        assert self.process
        user, system = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()[11:13]
        return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")

    def peak_mib(self) -> float:
        """The most resident memory since the node's start, or 0 if it has ended."""
        return self._mib("VmHWM")

    def anonymous_mib(self) -> float:
        return self._mib("RssAnon")

    def _mib(self, field: str) -> float:
        status = Path(f"/proc/{self.process.pid}/status").read_text() if self.process and self.is_running() else ""
        return sum(int(kib) / 1024 for kib in re.findall(rf"{field}:\s+(\d+)", status))

    def _raftkv_command(self) -> list[str]:
        founders = self.cluster.founders
        words = f"--id {self.id} --port 2379 --listen {self.host.listen} --advertise {self.host.address}:2379"
        if self in founders:
            words += " --peers " + ",".join(f"{node.id}={node.host.address}:2379" for node in founders)
        else:
            words += f" --join {founders[0].host.address}:2379"
        if self.cluster.certificates:
            own = self.cluster.certificates / f"node{self.id}"
            words += f" --tls-cert {own}/tls.crt --tls-key {own}/tls.key --tls-ca {own}/ca.crt"
        return [f"{self.system.path}/bin/kv-server", *words.split()]

    def _etcd_command(self) -> list[str]:
        scheme = "https" if self.cluster.certificates else "http"
        members = self.cluster.nodes[: max(len(self.cluster.founders), self.id)]
        own_url = f"{scheme}://{self.host.address}"
        words = (
            f"--name n{self.id} --snapshot-count {ETCD_SNAPSHOT_COUNT} --listen-client-urls {scheme}://{self.host.listen}:2379"
            f" --advertise-client-urls {own_url}:2379 --listen-peer-urls {own_url}:2380"
            f" --initial-advertise-peer-urls {own_url}:2380 --initial-cluster "
        ) + ",".join(f"n{node.id}={scheme}://{node.host.address}:2380" for node in members)
        if self not in self.cluster.founders:
            words += " --initial-cluster-state existing"
        if self.cluster.certificates:
            own = self.cluster.certificates / f"node{self.id}"
            for side in "--", "--peer-":
                words += f" {side}cert-file {own}/tls.crt {side}key-file {own}/tls.key"
                words += f" {side}trusted-ca-file {own}/ca.crt {side}client-cert-auth"
        return [str(self.system.path), *words.split()]

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def stop(self, how: signal.Signals = signal.SIGKILL) -> None:
        if self.process:
            self.process.send_signal(how)
            self.process.wait()

    def _request(self, method: str, path: str, body: str | None, timeout: float) -> str:
        """Returns an empty string if the request fails."""

        def call() -> str:
            self.host.adopt_thread()
            failures = contextlib.suppress(OSError, http.client.HTTPException)
            with failures, contextlib.closing(self.cluster.local_connection(self.host, timeout)) as connection:
                connection.request(method, path, body, {"Content-Type": "application/json"})
                response = connection.getresponse()
                if response.status == 200:
                    return response.read().decode()
            return ""

        return together(call)[0]

    def post(self, path: str, body: object, timeout: float = 5) -> dict[str, Any]:
        """Calls etcd's JSON API. Returns an empty object if the call fails."""
        return json.loads(self._request("POST", path, json.dumps(body), timeout) or "{}")

    def metrics(self) -> str:
        return self._request("GET", "/metrics", None, 5)

    def election_timeout_ms(self) -> float:
        """The current maximum of raft-kv, which adapts to the load."""
        [seconds] = re.findall(r"^raftkv_election_timeout_seconds (.*)$", self.metrics(), re.MULTILINE)
        return float(seconds) * 1000

    def run_cli(self, *words: str) -> None:
        self.host.run(self.system.path / "bin/kv-cli", f"--endpoints={self.host.local}:2379", *words)

    def status(self) -> dict[str, Any]:
        return self.post("/v3/maintenance/status", {})

    def serves(self) -> bool:
        return bool(self.post("/v3/kv/range", KEY, timeout=2))

    def is_ready(self) -> bool:
        return bool(self._request("GET", "/readyz", None, 2))

    def is_healthy(self) -> bool:
        """raft-kv is ready while it still regards its disk as full, and a second full disk would then stop writes."""
        return self.system.is_etcd or bool(re.search(r"^raftkv_healthy\b.* 1(\.0)?$", self.metrics(), re.MULTILINE))

    def await_serving(self) -> None:
        if seconds_until(self.serves, 180) > 180:
            raise RuntimeError(f"node {self.id} of {self.cluster.name} does not serve")

    def load(
        self,
        operation: str,
        seconds: float = 600,
        *,
        size: int = 256,
        keys: int = 25_000,
        in_flight: int = 1,
        rate: float = 0,
        count: int = 1 << 30,
    ) -> Result:
        """Runs load.c on this node's host. Each size of values has its own keys."""
        count = min(count, keys) if operation == "fill" else count
        if operation in ("list", "watch"):
            count = 1
        arguments = [operation, f"k{size}", keys, size, 1000 if rate else in_flight, rate, seconds, count]
        tls = filter(None, [self.cluster.client_files])
        return Result(**json.loads(self.host.run(self.cluster.work / "load", self.host.local, *arguments, *tls)))


class Cluster:
    """Founders on gp3 volumes in three zones, and spare hosts for nodes that join. `undo` removes it all.

    A cluster that is not simulated is on loopback, and has its data beside the logs.
    """

    def __init__(
        self,
        undo: contextlib.ExitStack,
        system: System,
        work: Path,
        logs: Path,
        *,
        size: int,
        spare: int,
        mtu: int,
        tls: bool,
        is_simulated: bool,
    ) -> None:
        self.system = system
        self.work = work
        self.logs = logs
        self.environment: dict[str, str] = {}
        subnet = next(cluster_numbers)
        self.name = f"{system.label}-{subnet}"
        hosts = [Host(undo, work if is_simulated else logs, subnet, number + 1) for number in range(size + spare)]
        self.nodes = [Node(self, host) for host in hosts]
        self.founders = self.nodes[:size]
        if is_simulated:
            self.wire = Device(undo, "unshare", "-n", work / "wire", len(hosts))
            for host in hosts:
                host.simulate(undo, work, self.wire, mtu)
            self.set_speed(GP3)
            self.set_network(ZONES_MS)
        else:
            undo.callback(each, [host.home for host in hosts], shutil.rmtree)
        self.certificates = self._issue_certificates() if tls else None
        self.client_files = self.certificates / "client-load" if self.certificates else None
        undo.callback(each, self.nodes, Node.stop)

    def _issue_certificates(self) -> Path:
        directory = self.work / f"{self.name}-certificates"
        names = ",".join(f"{node.id}={node.host.address}" for node in self.nodes)
        run(SOURCE_TREE / "bin/kv-server", "cert", "init", "--dir", directory, "--nodes", names)
        run(SOURCE_TREE / "bin/kv-server", "cert", "client", "--dir", directory, "load")
        return directory

    def local_connection(self, host: Host, timeout: float) -> http.client.HTTPConnection:
        if not (files := self.client_files):
            return http.client.HTTPConnection(host.local, 2379, timeout)
        context = ssl.create_default_context(cafile=files / "ca.crt")
        context.load_cert_chain(files / "tls.crt", files / "tls.key")
        return http.client.HTTPSConnection(host.local, 2379, timeout=timeout, context=context)

    def start(self, *options: str) -> None:
        for node in self.founders:
            node.start(*options)
        each(self.founders, Node.await_serving)

    def set_speed(self, speed: Speed) -> None:
        for node in self.nodes:
            node.host.set_speed(speed)

    def set_path(self, one: Node, other: Node, round_trip_ms: float, loss_percent: float = 0) -> None:
        for source, target in (one, other), (other, one):
            self.wire.ask("path", source.id, target.id, round_trip_ms / 2, loss_percent)

    def set_distance(self, node: Node, round_trip_ms: float, loss_percent: float = 0) -> None:
        for other in self.nodes:
            self.set_path(node, other, round_trip_ms, loss_percent)

    def set_network(self, round_trip_ms: float, loss_percent: float = 0, mbit: float = 0) -> None:
        for one, other in itertools.combinations(self.nodes, 2):
            self.set_path(one, other, round_trip_ms, loss_percent)
        for node in self.nodes:
            self.wire.ask("uplink", node.id, mbit, 50)

    def set_downlink(self, node: Node, mbit: float) -> None:
        self.wire.ask("downlink", node.id, mbit, 200)

    def compact(self) -> None:
        """Waits until the leader has finished. etcd can take half a minute, and would slow down the next load."""
        leader = self.leader()
        request = {"revision": leader.status()["header"]["revision"], "physical": True}
        if not leader.post("/v3/kv/compaction", request, timeout=120):
            raise RuntimeError("the compaction failed")

    def drop_history(self) -> None:
        """Otherwise backups and snapshots would contain the overwritten values."""
        self.compact()
        if not self.system.is_etcd:
            self.leader().run_cli("snapshot")

    def cpu_seconds(self) -> float:
        return sum(node.cpu_seconds() for node in self.founders)

    def term(self) -> int:
        return max(int(node.status().get("raftTerm", 0)) for node in self.nodes if node.is_running())

    def election_timeout_ms(self) -> float:
        return 2000 if self.system.is_etcd else max(node.election_timeout_ms() for node in self.founders)

    def leader(self) -> Node:
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            for node in filter(Node.is_running, self.nodes):
                status = node.status()
                if status and status.get("leader") == status["header"]["member_id"]:
                    return node
            time.sleep(0.2)
        raise RuntimeError(f"{self.name} has no leader")

    def follower(self) -> Node:
        return self.founders[self.leader().id % len(self.founders)]
