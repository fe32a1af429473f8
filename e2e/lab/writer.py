#!/usr/bin/env python3
"""writer.py FILE URL [CERTIFICATE_DIRECTORY] ...: writes five keys a second until it is killed.

Each put is a new HTTP connection, and is tried at the URLs in turn until one acknowledges it. An https URL is followed by
a directory with ca.crt, tls.crt and tls.key. Appends each acknowledged key, lab/NUMBER, to FILE. Prints how long a put
took if that was over a second.
"""
import http.client
import itertools
import json
import ssl
import sys
import time
import urllib.request

PROXYLESS = urllib.request.ProxyHandler({})


def targets(words: list[str]) -> list[tuple[str, str | None]]:
    rest = iter(words)
    return [(url, next(rest) if url.startswith("https:") else None) for url in rest]


def put(key: str, url: str, certificates: str | None) -> bool:
    try:
        context = None
        if certificates:
            context = ssl.create_default_context(cafile=f"{certificates}/ca.crt")
            context.load_cert_chain(f"{certificates}/tls.crt", f"{certificates}/tls.key")
            context.set_alpn_protocols(["http/1.1"])
        opener = urllib.request.build_opener(PROXYLESS, urllib.request.HTTPSHandler(context=context))
        body = json.dumps({"key": key, "value": "acknowledged"}).encode()
        request = urllib.request.Request(f"{url}/v1/put", body, {"Content-Type": "application/json"})
        with opener.open(request, timeout=2) as response:
            return response.status == 200
    except (OSError, http.client.HTTPException):
        return False


def main() -> None:
    all_targets = targets(sys.argv[2:])
    with open(sys.argv[1], "a", buffering=1) as acknowledged:
        for number in itertools.count(time.time_ns() // 1_000_000):
            key, start = f"lab/{number}", time.monotonic()
            while not any(put(key, *target) for target in all_targets):
                time.sleep(0.2)
            print(key, file=acknowledged)
            if time.monotonic() - start > 1:
                print(f"{time.monotonic() - start:.1f} s without writes, until {time.strftime('%T')}", flush=True)
            time.sleep(0.2)


main()
