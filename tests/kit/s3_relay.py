# SPDX-License-Identifier: GPL-2.0-or-later
"""A relay on loopback between a registry and a real S3 server. It records the requests, and can damage them."""

import contextlib
import dataclasses
import email.message
import http.client
import http.server
import threading
from collections.abc import Callable


@dataclasses.dataclass
class Request:
    method: str
    target: str
    headers: email.message.Message
    body: bytes
    client_port: int
    status: int = 0
    answer: bytes = b""

    def refuse(self, status: int, code: str) -> None:
        self.status, self.answer = status, f"<Error><Code>{code}</Code></Error>".encode()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):
            super().handle()

    def forward(self, request: Request) -> dict[str, str]:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.server.store_port)) as store:
            store.request(request.method, request.target, request.body, request.headers)
            response = store.getresponse()
            request.status, request.answer = response.status, response.read()
        return {name.lower(): value for name, value in response.getheaders() if name.lower() != "transfer-encoding"}

    def answer(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        request = Request(self.command, self.path, self.headers, body, self.client_address[1])
        self.server.requests.append(request)
        self.server.fault(request)
        headers = {} if request.status else self.forward(request)
        self.send_response_only(request.status)
        for name, value in {"content-length": str(len(request.answer)), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        if request.method != "HEAD":
            self.wfile.write(request.answer)

    do_DELETE = do_GET = do_HEAD = do_POST = do_PUT = answer


class Relay(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, store_port: int) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.store_port = store_port
        self.requests: list[Request] = []
        self.fault: Callable[[Request], object] = lambda _: None
        threading.Thread(target=self.serve_forever, args=[0.05]).start()

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()
