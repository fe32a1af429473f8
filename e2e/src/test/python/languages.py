"""Runs the examples on three nodes through faults. e2e/languages prepares the current directory.

Every connection of an example, and every connection between two nodes, passes a Link in this
process. So an example cannot run ahead of a fault, and a node can be cut off from its peers alone.
The check's own calls go to the nodes directly, with an operator's certificate.
"""

import asyncio
import contextlib
import json
import os
import random
import shutil
import signal
import socket
import sys
import time
from itertools import pairwise
from pathlib import Path
from subprocess import DEVNULL, PIPE

import grpc
from google.rpc import error_details_pb2
from grpc_status import rpc_status

from etcd import auth_pb2, auth_pb2_grpc, authpb_pb2, rpc_pb2, rpc_pb2_grpc
from kv.v1 import kv_pb2, kv_pb2_grpc

HOME = Path.cwd()
IDS = (1, 2, 3)
COMMANDS = {"python": ("python", "example.py"), "typescript": ("node", "example.js")}
PASSWORD = "correct horse"
INCREMENTS = 500
MAX_PAUSE_SECONDS = 10
PATIENCE_SECONDS = 60
CUT_AFTER_BYTES = 1_700_000
PAST_CLIENTS = 30_000
# Too few to evict a session that was opened after their common start.
CLIENTS_AT_ONCE = 500

processes = []


async def start(*command, log, **options):
    with (HOME / f"{log}.log").open("a") as file:
        streams = {"stdout": file, "stderr": file}
        process = await asyncio.create_subprocess_exec(*command, **streams | options)
    processes.append(process)
    return process


async def succeed(command):
    process = await start(*command.split(), log="operator", stdin=DEVNULL)
    assert await process.wait() == 0, f"{command} has failed"


async def eventually(what, condition):
    """Returns the first true result of an asynchronous condition."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not (result := await condition()):
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        await asyncio.sleep(0.05)
    return result


async def never(_):
    return False


class Link:
    """Forwards TCP connections to one node."""

    def __init__(self, port):
        self.port = port
        self.blocked = False
        self.writers = set()
        self.loses = never  # Decides whether the connection breaks before these response bytes.

    async def listen(self, host):
        self.server = await asyncio.start_server(self.forward, host, 0)
        self.address = f"{host}:{self.server.sockets[0].getsockname()[1]}"
        return self

    def block(self, blocked=True):
        self.blocked = blocked
        for writer in self.writers if blocked else ():
            writer.close()

    async def forward(self, requests, client):
        ends = {client}
        with contextlib.suppress(OSError, asyncio.CancelledError):
            responses, node = await asyncio.open_connection("127.0.0.1", self.port)
            ends.add(node)
            self.writers |= ends
            if not self.blocked:
                await asyncio.gather(
                    self.copy(requests, node, never),
                    self.copy(responses, client, lambda data: self.loses(data)),
                )
        self.writers -= ends
        for writer in ends:
            writer.close()

    @staticmethod
    async def copy(reader, writer, loses):
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while (data := await reader.read(1 << 16)) and not await loses(data):
                writer.write(data)
                await writer.drain()


def free_ports():
    """Picks ports below the ephemeral range, so that no connection takes one during a restart."""
    for port in random.sample(range(20_000, 30_000), 100):
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) != 0:
                yield port


class Cluster:
    def __init__(self):
        self.ports = dict(zip(IDS, free_ports(), strict=False))
        self.nodes, self.peer_links, self.client_links = {}, {}, {}
        files = (HOME / "certs/operator-admin" / name for name in ("ca.crt", "tls.key", "tls.crt"))
        tls = grpc.ssl_channel_credentials(*(file.read_bytes() for file in files))
        options = [("grpc.max_reconnect_backoff_ms", 500), ("grpc.enable_http_proxy", 0)]
        self.channels = {
            node: grpc.aio.secure_channel(f"localhost:{port}", tls, options)
            for node, port in self.ports.items()
        }
        self.usable = list(IDS)

    async def form(self):
        for node, port in self.ports.items():
            # No certificate names these addresses, so only the shared name can match.
            self.client_links[node] = await Link(port).listen(f"127.0.0.{node + 1}")
            for source in set(IDS) - {node}:
                self.peer_links[source, node] = await Link(port).listen("127.0.0.1")
        await self.start_all()

    async def start_all(self):
        for node in IDS:
            await self.start(node)
        await self.leader()

    async def stop_all(self):
        for process in self.nodes.values():
            process.terminate()
        for process in self.nodes.values():
            await process.wait()

    async def operate(self, command):
        """Runs a command of kv-cli as the operator."""
        certs = "certs/operator-admin"
        await succeed(
            f"kv-cli {command} --endpoints localhost:{self.ports[1]} --timeout 1m"
            f" --tls-cert {certs}/tls.crt --tls-key {certs}/tls.key --tls-ca {certs}/ca.crt"
        )

    async def start(self, node):
        peers = [f"{to}={link.address}" for (of, to), link in self.peer_links.items() if of == node]
        certs = f"certs/node{node}"
        self.nodes[node] = await start(
            *f"kv-server --id {node} --port {self.ports[node]} --peers {','.join(peers)}".split(),
            *f"--tls-cert {certs}/tls.crt --tls-key {certs}/tls.key".split(),
            *f"--tls-ca {certs}/ca.crt".split(),
            log=f"node{node}",
            # The nodes do not live long enough for the C2 compiler to pay off.
            env=os.environ | {"KV_HEAP": "256m", "KV_JAVA_OPTS": "-XX:TieredStopAtLevel=1"},
        )

    async def leader(self):
        """Waits until all nodes serve and name the same leader."""

        async def agreed():
            with contextlib.suppress(grpc.RpcError):
                leaders = set()
                for channel in self.channels.values():
                    get = kv_pb2_grpc.KvServiceStub(channel).Get
                    leaders.add((await get(kv_pb2.GetRequest(key="a"), timeout=3)).header.leader_id)
                return len(leaders) == 1 and leaders.pop()

        return await eventually("all nodes have one leader", agreed)

    def isolate(self, node, isolated=True):
        self.usable = [each for each in IDS if each != node or not isolated]
        for ends, link in self.peer_links.items():
            if node in ends:
                link.block(isolated)

    async def call(self, method, request, stub=kv_pb2_grpc.KvServiceStub, tolerated=()):
        """Retries an idempotent call. A repeated one may fail with a tolerated code."""

        async def attempt():
            channel = self.channels[random.choice(self.usable)]
            try:
                return [await getattr(stub(channel), method)(request, timeout=10)]
            except grpc.RpcError as error:
                if error.code().name in tolerated:
                    return [None]
                if error.code().name not in ("UNAVAILABLE", "DEADLINE_EXCEEDED", "UNKNOWN"):
                    raise

        return (await eventually(f"{method} succeeds", attempt))[0]

    async def change_users(self, method, request):
        await self.call(method, request, auth_pb2_grpc.AuthStub, ["FAILED_PRECONDITION"])

    async def add_users(self):
        await self.change_users("RoleAdd", auth_pb2.AuthRoleAddRequest(name="web"))
        for access, key, end in ("READWRITE", b"web/", b"web0"), ("READ", b"read-only", b""):
            permission = authpb_pb2.Permission(permType=access, key=key, range_end=end)
            grant = auth_pb2.AuthRoleGrantPermissionRequest(name="web", perm=permission)
            await self.change_users("RoleGrantPermission", grant)
        for user, role in ("root", "root"), ("alice", "web"):
            addition = auth_pb2.AuthUserAddRequest(name=user, password=PASSWORD)
            await self.change_users("UserAdd", addition)
            grant = auth_pb2.AuthUserGrantRoleRequest(user=user, role=role)
            await self.change_users("UserGrantRole", grant)
        await self.change_users("AuthEnable", auth_pb2.AuthEnableRequest())

    async def put(self, key, value, **options):
        return await self.call("Put", kv_pb2.PutRequest(key=key, value=value, **options))

    async def get(self, key):
        return (await self.call("Get", kv_pb2.GetRequest(key=key))).value

    async def entries(self, prefix):
        entries, request = {}, kv_pb2.ListRequest(prefix=prefix, page_size=1000)
        while True:
            page = await self.call("List", request)
            for entry in page.entries:
                entries[entry.key] = entry.value or entry.bytes_value.decode()
            request.page_token = page.next_page_token
            if not page.next_page_token:
                return entries

    async def run(self, language, *arguments, command=None, **options):
        addresses = ",".join(link.address for link in self.client_links.values())
        certs = HOME / "certs/client-web"
        settings = {
            "KV_TARGET": f"ipv4:{addresses}",
            "KV_USER": "alice",
            "KV_PASSWORD": PASSWORD,
            "KV_TLS_CA": f"{certs}/ca.crt",
            "KV_TLS_CERT": f"{certs}/tls.crt",
            "KV_TLS_KEY": f"{certs}/tls.key",
            "PATH": os.environ["PATH"],
        }
        return await start(
            *(command or COMMANDS[language]),
            *arguments,
            log=language,
            cwd=HOME / "manual/examples" / language,
            env=settings,
            stdout=PIPE,
            limit=1 << 24,
            **options,
        )

    def lose_responses_once(self, condition):
        """Breaks the examples' connections when the condition holds. Returns an event for that."""
        lost = asyncio.Event()

        async def loses(data):
            if lost.is_set() or not await condition(data):
                return False
            lost.set()
            self.block_clients()
            self.block_clients(())
            return True

        for link in self.client_links.values():
            link.loses = loses
        return lost

    def block_clients(self, nodes=IDS):
        for node, link in self.client_links.items():
            link.block(node in nodes)


async def output_of(process):
    out, err = await asyncio.wait_for(process.communicate(), PATIENCE_SECONDS)
    return process.returncode, (out + (err or b"")).decode()


async def check_every_node_is_usable(cluster, language):
    for node in IDS:
        cluster.block_clients(set(IDS) - {node})
        example = await cluster.run(language, "count", f"web/{language}/nodes", "1")
        assert await output_of(example) == (0, f"{node}\n"), f"cannot use node {node}"
    cluster.block_clients(())


async def check_errors(cluster, language):
    code, text = await output_of(
        await cluster.run(language, "count", "read-only", "1", stderr=PIPE)
    )
    # The outcome is UNKNOWN if an attempt has timed out.
    outcome = "" if "retrying" in text else "NOT_APPLIED: "
    assert code == 1 and f"PERMISSION_DENIED, outcome {outcome}" in text, text

    key = f"web/{language}/binary"
    await cluster.call("Put", kv_pb2.PutRequest(key=key, bytes_value=b"\xff"))
    code, text = await output_of(await cluster.run(language, "count", key, "1", stderr=PIPE))
    assert code == 1, f"the counter has overwritten a binary value: {text}"


async def check_oversized_requests(cluster):
    expected = "RESOURCE_EXHAUSTED MESSAGE_TOO_LARGE NOT_APPLIED"
    put = kv_pb2_grpc.KvServiceStub(cluster.channels[1]).Put
    for compression in grpc.Compression.NoCompression, grpc.Compression.Gzip:
        large = kv_pb2.PutRequest(key="large", value="x" * (5 << 20))
        call = put(large, compression=compression, timeout=PATIENCE_SECONDS)
        status, info = await rpc_status.aio.from_call(call), error_details_pb2.ErrorInfo()
        assert status.details[0].Unpack(info)
        assert f"{(await call.code()).name} {info.reason} {info.metadata['outcome']}" == expected
    probe = await cluster.run("typescript", command=("node", "oversized.cjs"))
    assert await output_of(probe) == (0, f"{expected}\n")


async def count_through(cluster, language, fault):
    """Signals the leader before the example hears of its hundredth increment. Returns its id."""
    key = f"web/{language}/{fault.name}"
    leader, one_at_a_time = None, asyncio.Lock()

    async def inject_fault(_):
        nonlocal leader
        async with one_at_a_time:
            if leader or await cluster.get(key) != "100":
                return False
            leader = await cluster.leader()
            cluster.nodes[leader].send_signal(fault)
            cluster.usable.remove(leader)
            # A kill also loses the response. A freeze must leave the connections open.
            return fault == signal.SIGKILL

    cluster.lose_responses_once(inject_fault)
    example = await cluster.run(language, "count", key, str(INCREMENTS))
    values, times = [], []
    async with asyncio.timeout(2 * PATIENCE_SECONDS):
        async for line in example.stdout:
            values.append(int(line))
            times.append(time.monotonic())
    assert await example.wait() == 0 and leader
    assert values == list(range(1, INCREMENTS + 1)), f"the counter is not exact: {values}"
    assert await cluster.get(key) == str(INCREMENTS)
    pause = max(later - earlier for earlier, later in pairwise(times))
    assert pause <= MAX_PAUSE_SECONDS, f"the counter paused for {pause:.1f} s"
    report(f"{language}: exact through {fault.name} of the leader; longest pause {pause:.1f} s")
    cluster.usable.append(leader)
    return leader


async def check_counter(cluster, language):
    killed = await count_through(cluster, language, signal.SIGKILL)
    await cluster.nodes[killed].wait()
    await cluster.start(killed)
    frozen = await count_through(cluster, language, signal.SIGSTOP)
    cluster.nodes[frozen].send_signal(signal.SIGCONT)
    await cluster.leader()


class Mirror:
    """A running example, and the copy that it printed last."""

    def __init__(self, cluster, language):
        self.cluster, self.language, self.prefix = cluster, language, f"web/{language}/copy/"
        self.node = self.copy = None

    async def start(self):
        self.process = await self.cluster.run(self.language, "mirror", self.prefix)
        self.reader = asyncio.create_task(self.read())

    async def read(self):
        async for line in self.process.stdout:
            printed = json.loads(line)
            self.node, self.copy = printed["node"], printed["copy"]

    async def stop(self):
        self.process.kill()
        await self.reader

    async def expect_equal(self, when):
        stored = await self.cluster.entries(self.prefix)

        async def is_equal():
            assert self.process.returncode is None, f"the example has exited {when}"
            return self.copy == stored

        await eventually(f"the copy equals the store {when}", is_equal)
        report(f"{self.language}: the copy equals the store {when}")


async def cut_a_delete(cluster, prefix):
    received = 0

    async def is_in_the_middle(data):
        nonlocal received
        received += len(data)
        if received < CUT_AFTER_BYTES:
            return False
        # The connection stalls before it breaks, so that the example reads what has arrived.
        await asyncio.sleep(0.5)
        return True

    before = (await cluster.call("Count", kv_pb2.CountRequest(prefix=prefix))).index
    lost = cluster.lose_responses_once(is_in_the_middle)
    await cluster.call("DeleteRange", kv_pb2.DeleteRangeRequest(prefix=prefix))
    await asyncio.wait_for(lost.wait(), PATIENCE_SECONDS)
    watch = kv_pb2_grpc.KvServiceStub(cluster.channels[1]).Watch
    call = watch(kv_pb2.WatchRequest(prefix=prefix, from_index=before + 1), timeout=60)
    first = await anext(message async for message in call if message.events)
    call.cancel()
    assert first.more and first.ByteSize() < CUT_AFTER_BYTES, "the cut is not inside the batch"


async def check_mirror(cluster, language):
    mirror = Mirror(cluster, language)
    prefix = mirror.prefix
    # The id of this key's lease does not fit into a JavaScript number.
    grant = kv_pb2.LeaseGrantRequest(lease_id=2**62 + 1, ttl_ms=3_600_000)
    await cluster.call("LeaseGrant", grant, tolerated=["FAILED_PRECONDITION"])
    await cluster.put(f"{prefix}leased", "1", lease_id=grant.lease_id)
    for first in range(0, 3000, 100):
        keys = (f"{prefix}many/{number:01000}" for number in range(first, first + 100))
        puts = [{"put": {"key": key, "value": "v"}} for key in keys]
        await cluster.call("Txn", kv_pb2.TxnRequest(then=puts))
    await cluster.call("Put", kv_pb2.PutRequest(key=f"{prefix}listed", bytes_value=b"bytes"))
    await mirror.start()
    await mirror.expect_equal("after a list of several pages")

    await cut_a_delete(cluster, f"{prefix}many/")
    await mirror.expect_equal("after a cut in a delete of 3,000 keys")

    isolated = mirror.node
    cluster.isolate(isolated)
    await cluster.call("Put", kv_pb2.PutRequest(key=f"{prefix}isolated", bytes_value=b"bytes"))
    await mirror.expect_equal("after its node has lost its quorum")
    cluster.isolate(isolated, False)
    await cluster.leader()

    cluster.block_clients()
    await cluster.call("Delete", kv_pb2.DeleteRequest(key=f"{prefix}isolated"))
    index = (await cluster.put(f"{prefix}compacted", "1")).mod_index
    compaction = rpc_pb2.CompactionRequest(revision=index)
    await cluster.call("Compact", compaction, rpc_pb2_grpc.KVStub, ["OUT_OF_RANGE"])
    change = auth_pb2.AuthUserChangePasswordRequest(name="alice", password=PASSWORD)
    await cluster.change_users("UserChangePassword", change)
    cluster.block_clients(())
    await mirror.expect_equal("after a compaction and the end of its token")
    await mirror.stop()


async def age(cluster):
    """Lets many clients write once, compacts the history, and restarts all nodes."""
    # The operator's calls go straight to the leader, because forwarding would pass a Link.
    cluster.usable = [await cluster.leader()]
    for first in range(0, PAST_CLIENTS, CLIENTS_AT_ONCE):
        now = (await cluster.put("past", "")).mod_index
        ids = (f"past-{number}" for number in range(first, first + CLIENTS_AT_ONCE))
        await asyncio.gather(
            *(cluster.put("past", "", client_id=id, seq_num=1, session_start=now) for id in ids)
        )
    cluster.usable = list(IDS)
    await cluster.operate("compact --yes")
    await cluster.stop_all()
    await cluster.start_all()
    await expect_expired(cluster, "past-0")


async def restore(cluster):
    await cluster.operate("backup saved")
    await cluster.stop_all()
    shutil.rmtree(HOME / "data")
    command = "kv-server restore saved --members 1,2,3 --cluster restored"
    await asyncio.gather(*(succeed(f"{command} --id {n} --data-dir data/node{n}") for n in IDS))
    await cluster.start_all()
    await expect_expired(cluster, "unused")
    await cluster.operate("forget-client-ids --yes")


async def expect_expired(cluster, client_id):
    try:
        await cluster.put("past", "", client_id=client_id, seq_num=1)
    except grpc.RpcError as error:
        assert "session" in error.details(), error
    else:
        raise AssertionError(f"the cluster accepts the id {client_id}, as a new one would")


async def check_both_commands(cluster, language, past):
    mirror = Mirror(cluster, language)
    await mirror.start()
    await mirror.expect_equal(f"after a list on the {past} cluster")
    example = await cluster.run(language, "count", f"{mirror.prefix}{past}", "3")
    assert await output_of(example) == (0, "1\n2\n3\n"), f"cannot count on the {past} cluster"
    await mirror.expect_equal(f"after a count on the {past} cluster")
    await mirror.stop()


def report(line):
    print(line, flush=True)


async def main():
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, asyncio.current_task().cancel)
    cluster = Cluster()
    try:
        await cluster.form()
        await check_oversized_requests(cluster)
        report("Python and Node get MESSAGE_TOO_LARGE for a put of 5 MiB")
        await cluster.add_users()
        for language in COMMANDS:
            await check_every_node_is_usable(cluster, language)
            await check_errors(cluster, language)
            await check_counter(cluster, language)
            await check_mirror(cluster, language)
        for past, prepare in ("old", age), ("restored", restore):
            await prepare(cluster)
            for language in COMMANDS:
                await check_both_commands(cluster, language, past)
    except BaseException:
        print(f"languages: failed; the logs are in {HOME}", file=sys.stderr)
        raise
    finally:
        for process in processes:
            with contextlib.suppress(ProcessLookupError):
                process.kill()


if __name__ == "__main__":
    asyncio.run(main())
