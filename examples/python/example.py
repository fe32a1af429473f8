"""Uses kv.v1 on a stock gRPC channel. docs/api.md explains how to run it."""

import json
import os
import random
import sys
import time
import uuid
from pathlib import Path
from typing import NoReturn

import grpc
from google.rpc import error_details_pb2, status_pb2

from etcd import auth_pb2, auth_pb2_grpc
from kv.v1 import kv_pb2 as pb
from kv.v1 import kv_pb2_grpc

TEMPORARY = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED", "DATA_LOSS", "UNAUTHENTICATED"}
OPTIONS = {
    "grpc.default_authority": "kv",  # The name that all nodes' certificates share.
    "grpc.service_config": """{
        "loadBalancingConfig": [{"round_robin": {}}],
        "healthCheckConfig": {"serviceName": "kv.v1.KvService"}
    }""",
    "grpc.max_reconnect_backoff_ms": 2000,
    # Only pings detect a frozen node. Nodes allow one every 5 s.
    "grpc.keepalive_time_ms": 6000,
    "grpc.keepalive_timeout_ms": 2000,
    "grpc.keepalive_permit_without_calls": 1,
    "grpc.http2.ping_timeout_ms": 2000,
    "grpc.http2.max_pings_without_data": 0,
}

ca, key, cert = (Path(os.environ[f"KV_TLS_{name}"]).read_bytes() for name in ("CA", "KEY", "CERT"))
tls = grpc.ssl_channel_credentials(ca, key, cert)
channel = grpc.secure_channel(os.environ["KV_TARGET"], tls, list(OPTIONS.items()))
kv, auth = kv_pb2_grpc.KvServiceStub(channel), auth_pb2_grpc.AuthStub(channel)
user = auth_pb2.AuthenticateRequest(name=os.environ["KV_USER"], password=os.environ["KV_PASSWORD"])
token = ""


class KvError(Exception):
    """A failed call. An error without details comes from the transport: its outcome is unknown."""

    def __init__(self, error: grpc.RpcError) -> None:
        super().__init__(error.details())
        trailers = {trailer.key: trailer.value for trailer in error.trailing_metadata() or ()}
        status = status_pb2.Status.FromString(trailers.get("grpc-status-details-bin", b""))
        infos = [each.value for each in status.details if each.type_url.endswith(".ErrorInfo")]
        info = error_details_pb2.ErrorInfo.FromString(infos[0] if infos else b"")
        self.reason = info.reason or error.code().name
        self.outcome = info.metadata.get("outcome", "UNKNOWN")
        self.is_temporary = error.code().name in TEMPORARY or self.reason == "FUTURE_INDEX"


def login() -> tuple[str, str]:
    global token
    token = token or auth.Authenticate(user, timeout=3).token
    return "token", token


def prepare_retry(error: KvError) -> None:
    global token
    if not error.is_temporary:
        raise error
    if error.reason == "UNAUTHENTICATED":
        token = ""
    print(f"retrying after {error.reason}: {error}", file=sys.stderr)
    time.sleep(random.uniform(0.1, 0.3))


def call[Q, A](method: "grpc.UnaryUnaryMultiCallable[Q, A]", request: Q) -> A:
    """Repeats the same request for up to 30 s. That is safe for a write only with a client_id."""
    deadline, in_doubt = time.monotonic() + 30, False
    while True:
        try:
            return method(request, timeout=3, metadata=(login(),))
        except grpc.RpcError as cause:
            error = KvError(cause)
        in_doubt |= error.outcome == "UNKNOWN"  # That attempt may still be applied.
        if in_doubt and error.outcome == "NOT_APPLIED":
            error.outcome = "UNKNOWN"
        if time.monotonic() > deadline:
            raise error
        prepare_retry(error)


def count(key: str, times: int) -> None:
    """Increments a counter exactly `times` times, even if responses are lost."""
    start = call(kv.Get, pb.GetRequest(key=key)).header.applied_index
    write = pb.CompareAndSetRequest(key=key, client_id=str(uuid.uuid4()), session_start=start)
    while times > 0:
        current = call(kv.Get, pb.GetRequest(key=key))
        if current.found:
            write.expected_mod_index = current.entry.mod_index
        else:
            write.expected_absent = True
        write.value = str(int(current.value or 0) + 1)
        write.seq_num += 1  # A new write gets a new number; a retry keeps it.
        if call(kv.CompareAndSet, write).succeeded:
            print(write.value, flush=True)
            times -= 1


def follow(prefix: str) -> NoReturn:
    """Lists text keys at one index, and then keeps that copy up to date."""
    start = call(kv.Count, pb.CountRequest(prefix=prefix))
    index, copy = start.index, dict[str, str]()
    listing = pb.ListRequest(prefix=prefix, at_index=index, page_size=1000)
    while True:
        page = call(kv.List, listing)
        copy.update((entry.key, entry.value) for entry in page.entries)
        listing.page_token = page.next_page_token
        if not page.next_page_token:
            break
    watch = pb.WatchRequest(prefix=prefix, cluster_id=start.header.cluster_id)
    while True:
        watch.from_index = index + 1
        batch: list[pb.WatchEvent] = []  # A new stream repeats an incomplete batch.
        try:
            for message in kv.Watch(watch, metadata=(login(), ("hasleader", "true"))):
                batch += message.events
                if message.more:
                    continue
                for event in batch:
                    if event.deleted:
                        copy.pop(event.entry.key, None)
                    else:
                        copy[event.entry.key] = event.entry.value
                index, batch = message.index, []
                print(json.dumps({"node": message.header.node_id, "copy": copy}), flush=True)
        except grpc.RpcError as cause:
            prepare_retry(KvError(cause))


def mirror(prefix: str) -> NoReturn:
    while True:
        try:
            follow(prefix)
        except KvError as error:
            if not error.is_temporary and error.reason not in ("COMPACTED", "CLUSTER_MISMATCH"):
                raise


try:
    match sys.argv[1:]:
        case ["count", name, times] if times.isdecimal():
            count(name, int(times))
        case ["mirror", prefix]:
            mirror(prefix)
        case _:
            sys.exit("usage: example.py count KEY TIMES | mirror PREFIX")
except KvError as failure:
    sys.exit(f"{failure.reason}, outcome {failure.outcome}: {failure}")
