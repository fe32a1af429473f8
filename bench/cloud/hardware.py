"""Simulated machines: each has a slow volume, a network namespace on a shared wire, and cgroups if it has limits."""

import contextlib
import ctypes
import fcntl
import itertools
import os
import subprocess
import tempfile
import threading
from collections.abc import Generator
from pathlib import Path
from typing import NamedTuple

NEW_MOUNTS, NEW_NETWORK = 0x20000, 0x40000000
LOOP_ADD, LOOP_REMOVE = 0x4C80, 0x4C81
VOLUME_GIB = 20
CGROUPS = Path("/sys/fs/cgroup")
CPU_PERIOD_MICROS = 100_000
libc = ctypes.CDLL(None)


class Speed(NamedTuple):
    iops: float
    mb_per_second: float
    latency_ms: float
    burst_ms: float = 50


UNLIMITED = Speed(1e9, 1e6, 0, 0)
GP3 = Speed(3000, 125, 0.8)
SMALL = Speed(500, 40, 4)


def run(*command: object) -> str:
    words = [str(word) for word in command]
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True).stdout


@contextlib.contextmanager
def isolated() -> Generator[Path]:
    """Hides this process from the machine's network and mounts, and yields a directory with the C programs."""
    if libc.unshare(NEW_MOUNTS | NEW_NETWORK) != 0:
        raise SystemExit("needs root")
    run("mount", "--make-rprivate", "/")
    run("ip", "link", "set", "lo", "up")
    with tempfile.TemporaryDirectory(prefix="cloud") as work:
        for program, libraries in ("disk", []), ("wire", []), ("load", ["-lssl", "-lcrypto"]):
            source = Path(__file__).with_name(f"{program}.c")
            run("gcc", "-O1", "-o", f"{work}/{program}", source, "-lm", *libraries)
        yield Path(work)


def has_cgroup_v2() -> bool:
    """Whether /sys/fs/cgroup is the single hierarchy of v2. With v1, it has a directory for each controller."""
    return (CGROUPS / "cgroup.controllers").exists()


def parent_cgroup(controller: str) -> Path:
    """Returns a cgroup whose children can be limited by this controller."""
    if has_cgroup_v2():
        # Only the root may have both processes and children with limits, so this process's own cgroup will not do.
        enabled = CGROUPS / "cgroup.subtree_control"
        if controller not in enabled.read_text().split():
            enabled.write_text(f"+{controller}")
        return CGROUPS
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, own = line.split(":", 2)
        if controller in controllers.split(","):
            return CGROUPS / controller / own.lstrip("/")
    raise FileNotFoundError("it is not mounted")


class Device:
    """A running disk.c or wire.c. It has a high priority, because hardware does not wait for a processor."""

    def __init__(self, undo: contextlib.ExitStack, *command: object) -> None:
        self.process = subprocess.Popen(
            ["nice", "-n", "-15", *map(str, command)],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        )
        self.lock = threading.Lock()
        undo.callback(self.process.communicate)
        self.ask("count")

    def ask(self, *words: object) -> int:
        assert self.process.stdout
        with self.lock:
            print(*words, file=self.process.stdin, flush=True)
            return int(self.process.stdout.readline())


class Host:
    """An address on this process's loopback, and a directory under `work`, until `simulate` replaces both."""

    def __init__(self, undo: contextlib.ExitStack, work: Path, subnet: int, number: int) -> None:
        self.number = number
        # Other hosts reach a node at `address`, and its own host at `local`.
        self.address = self.local = self.listen = f"127.{subnet >> 8}.{subnet & 255}.{number}"
        self.home = Path(tempfile.mkdtemp(prefix=work.name, dir=work))
        self.volume = self.home / "volume"
        self.volume.mkdir()
        self.network = Path(f"/proc/{os.getpid()}/ns/net")
        self._cgroups: set[Path] = set()
        # Entered now, so that the cgroups are removed after the cluster has stopped its nodes.
        self._undo_cgroups = undo.enter_context(contextlib.ExitStack())

    def simulate(self, undo: contextlib.ExitStack, work: Path, wire: Device, mtu: int) -> None:
        self.address, self.local, self.listen = f"10.77.0.{self.number}", "127.0.0.1", "0.0.0.0"
        self.network = self.home / "network"
        self._connect(undo, wire, mtu)
        self.disk = self._attach_volume(undo, work)

    def _connect(self, undo: contextlib.ExitStack, wire: Device, mtu: int) -> None:
        device = f"w{self.number}"
        self.network.touch()
        run("unshare", f"--net={self.network}", "true")
        undo.callback(run, "umount", "-l", self.network)
        run("nsenter", "-t", wire.process.pid, "-n", "ip", "link", "set", device, "netns", self.network)
        for arguments in (
            "link set lo up",
            f"address add {self.address}/32 dev {device}",
            f"link set {device} mtu {mtu} txqueuelen 20000 up",
            f"route add 10.77.0.0/24 dev {device} congctl cubic",
        ):
            self.run("ip", *arguments.split())

    def _attach_volume(self, undo: contextlib.ExitStack, work: Path) -> Device:
        image = self.home / "image"
        image.touch()
        disk = Device(undo, work / "disk", image, VOLUME_GIB)
        undo.callback(run, "umount", "-l", image)
        loop = self._add_loop_device(undo)
        run("losetup", "--direct-io=on", f"/dev/{loop}", image)
        undo.callback(run, "losetup", "-d", f"/dev/{loop}")
        for setting, value in (
            ("scheduler", "none"),
            ("rotational", 0),
            ("max_sectors_kb", 256),
            ("nr_requests", 64),
            ("write_cache", "write through"),
            ("read_ahead_kb", 128),
        ):
            Path(f"/sys/block/{loop}/queue/{setting}").write_text(str(value))
        run("mkfs.ext4", "-q", "-N", 8192, "-E", "nodiscard,assume_storage_prezeroed=1", f"/dev/{loop}")
        run("mount", f"/dev/{loop}", self.volume)
        undo.callback(run, "umount", self.volume)
        undo.callback(disk.ask, "set", *UNLIMITED)
        return disk

    @staticmethod
    def _add_loop_device(undo: contextlib.ExitStack) -> str:
        """Returns a new device, because its queue's settings outlive its use."""
        control = undo.enter_context(Path("/dev/loop-control").open())  # noqa: SIM115 (undo closes it)
        for number in itertools.count(100):
            with contextlib.suppress(FileExistsError):
                fcntl.ioctl(control, LOOP_ADD, number)
                undo.callback(fcntl.ioctl, control, LOOP_REMOVE, number)
                return f"loop{number}"
        raise AssertionError

    def _cgroup(self, controller: str) -> Path:
        """Creates it at the first use. With v2, all controllers share one."""
        try:
            cgroup = parent_cgroup(controller) / self.home.name
            if cgroup not in self._cgroups:
                cgroup.mkdir()
                self._undo_cgroups.callback(cgroup.rmdir)
                self._cgroups.add(cgroup)
        except OSError as error:
            raise SystemExit(f"this case needs a cgroup with the {controller} controller: {error}") from error
        return cgroup

    def run(self, *command: object) -> str:
        """Runs a command in this host's network, outside its limits."""
        return run("nsenter", f"--net={self.network}", *command)

    def within_limits(self, *command: object) -> list[str]:
        """Returns a command line that runs in this host's network, and within the limits that were set before."""
        enter = "".join(f"echo $$ >{cgroup}/cgroup.procs; " for cgroup in self._cgroups)
        return ["sh", "-ec", enter + 'exec "$@"', "sh", "nsenter", f"--net={self.network}", *map(str, command)]

    def adopt_thread(self) -> None:
        """Moves the calling thread into this host's network."""
        with self.network.open() as namespace:
            if libc.setns(namespace.fileno(), NEW_NETWORK) != 0:
                raise RuntimeError("cannot enter the network namespace")

    def limit_cpu(self, cores: float) -> None:
        quota = int(cores * CPU_PERIOD_MICROS)
        if has_cgroup_v2():
            (self._cgroup("cpu") / "cpu.max").write_text(f"{quota} {CPU_PERIOD_MICROS}")
        else:
            (self._cgroup("cpu") / "cpu.cfs_quota_us").write_text(str(quota))

    def limit_memory(self, mib: int) -> None:
        setting = "memory.max" if has_cgroup_v2() else "memory.limit_in_bytes"
        (self._cgroup("memory") / setting).write_text(str(mib << 20))

    def set_speed(self, speed: Speed) -> None:
        self.disk.ask("set", *speed)
