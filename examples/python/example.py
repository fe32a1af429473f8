"""Uses kv.v1 on a stock gRPC channel. docs/api.md explains how to run it."""

import functools
import json
import os
import sys
import time
import uuid
from pathlib import Path

import grpc
from google.rpc import error_details_pb2, status_pb2

from etcd import auth_pb2, auth_pb2_grpc
from kv.v1 import kv_pb2 as pb
from kv.v1 import kv_pb2_grpc

TEMPORARY = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED", "DATA_LOSS", "UNAUTHENTICATED"}
HISTORY_ERRORS = {"COMPACTED", "CLUSTER_MISMATCH", "FUTURE_INDEX"}  # A mirror must list again.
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


@functools.cache
def login() -> tuple[str, str]:
    return "token", auth.Authenticate(user, timeout=3).token


def prepare_retry(error: grpc.RpcError, retries: int = 0) -> str:
    """Returns the error's reason. Exits if another attempt cannot help, or after 100 retries."""
    trailers = {trailer.key: trailer.value for trailer in error.trailing_metadata() or ()}
    status = status_pb2.Status.FromString(trailers.get("grpc-status-details-bin", b""))
    infos = [each.value for each in status.details if each.type_url.endswith(".ErrorInfo")]
    info = error_details_pb2.ErrorInfo.FromString(infos[0] if infos else b"")
    reason, outcome = info.reason or error.code().name, info.metadata.get("outcome", "UNKNOWN")
    if retries and outcome == "NOT_APPLIED":
        outcome = "UNKNOWN"  # A failed login, for example, says nothing about earlier attempts.
    if retries == 100 or not (error.code().name in TEMPORARY or reason in HISTORY_ERRORS):
        sys.exit(f"{reason}, outcome {outcome}: {error.details()}")
    if reason == "UNAUTHENTICATED":
        login.cache_clear()
    print(f"retrying after {reason}: {error.details()}", file=sys.stderr)
    time.sleep(0.3)
    return reason


def call[Q, A](method: "grpc.UnaryUnaryMultiCallable[Q, A]", request: Q, retries: int = 0) -> A:
    """Retries with the same request. That is safe for a write only with a client_id."""
    try:
        return method(request, timeout=3, metadata=(login(),))
    except grpc.RpcError as error:
        prepare_retry(error, retries)
    return call(method, request, retries + 1)


def key_of(entry: pb.Entry) -> str:
    """A key that is not UTF-8 comes in a field of its own."""
    return entry.key or f"0x{entry.bytes_key.hex()}"


def value_of(entry: pb.Entry) -> str:
    """A value comes as it was stored: as text, or as bytes."""
    return entry.value or entry.bytes_value.decode(errors="replace")


def count(key: str, times: int) -> None:
    """Increments a counter exactly `times` times, even if responses are lost."""
    start = call(kv.Get, pb.GetRequest(key=key)).header.applied_index
    write = pb.CompareAndSetRequest(key=key, client_id=str(uuid.uuid4()), session_start=start)
    while times > 0:
        current = call(kv.Get, pb.GetRequest(key=key))
        if current.found:
            write.expected_mod_index = current.entry.mod_index
            write.value = str(int(value_of(current.entry)) + 1)
        else:
            write.expected_absent, write.value = True, "1"
        write.seq_num += 1  # A new write gets a new number; a retry keeps it.
        if call(kv.CompareAndSet, write).succeeded:
            print(write.value, flush=True)
            times -= 1


def load(prefix: str) -> tuple[dict[str, str], pb.WatchRequest]:
    """Lists the keys at one index. Returns them, and the watch that continues from there."""
    start = kv.Count(pb.CountRequest(prefix=prefix), timeout=3, metadata=(login(),))
    watch = pb.WatchRequest(prefix=prefix, cluster_id=start.header.cluster_id)
    listing = pb.ListRequest(prefix=prefix, at_index=start.index, page_size=1000)
    copy, watch.from_index = dict[str, str](), start.index + 1
    while True:
        page = kv.List(listing, timeout=3, metadata=(login(),))
        copy.update((key_of(entry), value_of(entry)) for entry in page.entries)
        listing.page_token = page.next_page_token
        if not page.next_page_token:
            return copy, watch


def mirror(prefix: str) -> None:
    """Keeps a local copy up to date."""
    state = None
    while True:
        batch: list[pb.WatchEvent] = []  # A new stream repeats an incomplete batch.
        try:
            copy, watch = state = state or load(prefix)
            for message in kv.Watch(watch, metadata=(login(), ("hasleader", "true"))):
                batch += message.events
                if message.more:
                    continue
                for event in batch:
                    if event.deleted:
                        copy.pop(key_of(event.entry), None)
                    else:
                        copy[key_of(event.entry)] = value_of(event.entry)
                watch.from_index, batch = message.index + 1, []
                print(json.dumps({"node": message.header.node_id, "copy": copy}), flush=True)
        except grpc.RpcError as error:
            if prepare_retry(error) in HISTORY_ERRORS:
                state = None


match sys.argv[1:]:
    case ["count", name, times] if times.isdecimal():
        count(name, int(times))
    case ["mirror", prefix]:
        mirror(prefix)
    case _:
        sys.exit("usage: example.py count KEY TIMES | mirror PREFIX")
