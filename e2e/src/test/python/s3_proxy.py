"""Stands before an S3 server on loopback, and imitates what AWS documents. For e2e/s3-*.

Port 8443 serves S3, STS and SSO with the certificate s3.crt. Port 3128 is a web proxy that asks
for a password, and leads only to port 8443. The file "behavior" says what S3 does:

    nothing       forwards each request to port 8333
    outage N      breaks the connection of part or range N, and from number N + 2 on responds with
                  503 for a minute. Also loses the response that completes an upload
    kms           denies access to objects, for lack of a permission on their key
    cold PATTERN  has the matching objects in Glacier
    blank PREFIX  responds with status 200 and no result to the listings of names with that prefix
    region NAME   redirects requests that are signed for another region

Each request is logged as: status or fault, signing region, method, path, range.
"""

import base64
import http.client
import json
import re
import select
import socket
import ssl
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs

HOST = "127.0.0.1"
OUTAGE_SECONDS = 60
ROLE_KEY = "ASIAOFTHEROLE"
ROLE_SECRET = "secret-of-the-role"
ROLE_TOKEN = "secret-session-token"
PROXY_LOGIN = "Basic " + base64.b64encode(b"me:secret-of-the-proxy").decode()


class Outage:
    """The progress of one behavior "outage"."""

    def __init__(self, stamp: int) -> None:
        self.stamp = stamp
        self.transfers = 0
        self.end = 0.0
        self.has_lost_response = False


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, format: str, *args: object) -> None:
        pass

    def record(self, outcome: object) -> None:
        line = (outcome, self.region(), self.command, self.path, self.headers.get("Range", ""))
        sys.stdout.write(" ".join(map(str, line)) + "\n")
        sys.stdout.flush()

    def region(self) -> str:
        scope = re.search(r"/\d{8}/([^/]+)/", self.headers.get("Authorization", ""))
        return scope[1] if scope else "-"

    def respond(self, status: int, text: str, headers: dict[str, str] | None = None) -> None:
        self.record(status)
        self.send_response(status)
        for name, value in (headers or {}).items():
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(text.encode())


class Aws(Handler):
    outage = Outage(0)

    def serve(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        behavior, _, argument = Path("behavior").read_text().strip().partition(" ")
        is_object = re.match(r"/backups/[^?]", self.path)
        if (self.command, self.path) == ("POST", "/"):
            self.assume_role(parse_qs(body.decode()))
        elif self.path == "/token":
            self.respond(200, json.dumps({"accessToken": "renewed", "expiresIn": 3600}))
        elif self.path.startswith("/federation/credentials"):
            self.sign_in()
        elif behavior == "outage":
            self.disturb(body, int(argument))
        elif behavior == "kms" and is_object:
            action = "kms:Decrypt" if self.command == "GET" else "kms:GenerateDataKey"
            token = self.headers.get("X-Amz-Security-Token", "")
            self.refuse(403, "AccessDenied", f"User {token} is not authorized to perform: {action}")
        elif behavior == "cold" and is_object and re.search(argument, self.path):
            self.refuse(403, "InvalidObjectState", "Not valid for the object's storage class")
        elif behavior == "blank" and re.search(f"prefix=[^&]*{argument}", self.path):
            self.respond(200, "<html><body>Down for maintenance</body></html>")
        elif behavior == "region" and self.region() != argument:
            region = {"x-amz-bucket-region": argument}
            self.refuse(301, "PermanentRedirect", "Use the specified endpoint", region)
        else:
            self.relay(*self.forward(body))

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = serve

    def refuse(
        self, status: int, code: str, message: str, headers: dict[str, str] | None = None
    ) -> None:
        error = f"<Error><Code>{code}</Code><Message>{message}</Message></Error>"
        is_sts = self.path == "/"
        self.respond(
            status, f"<ErrorResponse>{error}</ErrorResponse>" if is_sts else error, headers
        )

    def assume_role(self, form: dict[str, list[str]]) -> None:
        if not form["RoleArn"][0].endswith("/trusting"):
            message = "Not authorized to perform sts:AssumeRoleWithWebIdentity with "
            self.refuse(403, "AccessDenied", message + form["WebIdentityToken"][0])
            return
        self.respond(
            200,
            "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>"
            f"<AccessKeyId>{ROLE_KEY}</AccessKeyId><SecretAccessKey>{ROLE_SECRET}</SecretAccessKey>"
            f"<SessionToken>{ROLE_TOKEN}</SessionToken><Expiration>2099-01-01T00:00:00Z</Expiration>"
            "</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>",
        )

    def sign_in(self) -> None:
        if self.headers.get("x-amz-sso_bearer_token") != "renewed":
            text = json.dumps({"message": "Session token not found or invalid"})
            self.respond(401, text, {"x-amzn-ErrorType": "UnauthorizedException"})
            return
        credentials = {
            "accessKeyId": ROLE_KEY,
            "secretAccessKey": ROLE_SECRET,
            "sessionToken": ROLE_TOKEN,
            "expiration": int(time.time() + 3600) * 1000,
        }
        self.respond(200, json.dumps({"roleCredentials": credentials}))

    def disturb(self, body: bytes, broken: int) -> None:
        stamp = Path("behavior").stat().st_mtime_ns
        outage = Aws.outage = Aws.outage if Aws.outage.stamp == stamp else Outage(stamp)
        is_transfer = "partNumber=" in self.path or "Range" in self.headers
        outage.transfers += is_transfer
        if is_transfer and outage.transfers == broken + 2:
            outage.end = time.monotonic() + OUTAGE_SECONDS
        is_completion = self.command == "POST" and "uploadId=" in self.path
        if time.monotonic() < outage.end:
            self.refuse(503, "SlowDown", "Please reduce your request rate.")
        elif is_transfer and outage.transfers == broken:
            if self.command == "GET":
                self.relay(*self.forward(body), is_broken=True)
            else:
                self.hang_up()
        elif is_completion and not outage.has_lost_response:
            outage.has_lost_response = True
            self.forward(body)
            self.hang_up()
        elif is_completion:
            self.refuse(404, "NoSuchUpload", "The upload might have been aborted or completed.")
        else:
            self.relay(*self.forward(body))

    def hang_up(self) -> None:
        self.record("broken")
        self.close_connection = True

    def forward(self, body: bytes) -> tuple[http.client.HTTPResponse, bytes]:
        """The server does not know the role, whose requests therefore arrive as anonymous."""
        dropped = ["expect"]
        if ROLE_KEY in self.headers.get("Authorization", ""):
            dropped += ["authorization", "x-amz-security-token"]
        headers = {k: v for k, v in self.headers.items() if k.lower() not in dropped}
        server = http.client.HTTPConnection(HOST, 8333)
        try:
            server.request(self.command, self.path, body or None, headers)
            response = server.getresponse()
            return response, response.read()
        finally:
            server.close()

    def relay(
        self, response: http.client.HTTPResponse, body: bytes, is_broken: bool = False
    ) -> None:
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() != "transfer-encoding":
                self.send_header(name, value)
        if response.getheader("Content-Length") is None:
            self.send_header("Content-Length", str(len(body)))
        if is_broken:
            self.hang_up()
        else:
            self.record(response.status)
        self.end_headers()
        self.wfile.write(body[: len(body) // 2] if is_broken else body)


class WebProxy(Handler):
    def do_CONNECT(self) -> None:
        if self.headers.get("Proxy-Authorization") != PROXY_LOGIN:
            self.respond(407, "", {"Proxy-Authenticate": 'Basic realm="test"'})
            return
        self.respond(200, "")
        self.close_connection = True
        with socket.create_connection((HOST, 8443)) as server:
            other: dict[socket.socket, socket.socket] = {
                server: self.connection,
                self.connection: server,
            }
            while True:
                source = select.select(list(other), [], [])[0][0]
                if not (data := source.recv(1 << 16)):
                    return
                other[source].sendall(data)


def main() -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("s3.crt", "s3.key")
    aws = ThreadingHTTPServer((HOST, 8443), Aws)
    aws.socket = tls.wrap_socket(aws.socket, server_side=True, do_handshake_on_connect=False)
    web = ThreadingHTTPServer((HOST, 3128), WebProxy)
    threading.Thread(target=web.serve_forever, daemon=True).start()
    aws.serve_forever()


if __name__ == "__main__":
    main()
