# SPDX-License-Identifier: GPL-2.0-or-later
"""Calls a test's hook before each operation of regha-gc on a real store: a proxy for S3, intercept.c for a directory.

The hook gets "DELETE", "PUT" or "LIST" and the key, and the operation waits for it. If the hook has killed the
collector, it returns DROP, so that the proxy does not forward the request.
"""

import contextlib
import http.server
import pathlib
import socketserver
import tempfile
import threading
import urllib.parse

from supervisord.gc import real
from supervisord.gc.pretended import Reghad
from waiting import wait_for

DROP = "drop"


class Server:
    request_queue_size = 64
    daemon_threads = True

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.connections = set()

    def finish_request(self, request, address):
        self.connections.add(request)
        try:
            super().finish_request(request, address)
        finally:
            self.connections.remove(request)

    def handle_error(self, *_):
        """The collector resets its connections."""


class Proxy(Server, socketserver.ThreadingTCPServer):
    pass


class FileServer(Server, socketserver.ThreadingUnixStreamServer):
    pass


class ProxyHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def forward(self):
        bucket, url = self.server.store, urllib.parse.urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        prefix = dict(urllib.parse.parse_qsl(url.query)).get("prefix")
        key = (prefix or urllib.parse.unquote(url.path).removeprefix(f"/{bucket.name}/")).removeprefix(bucket.prefix)
        operation = "LIST" if prefix else self.command
        if operation in ("DELETE", "PUT", "LIST") and self.server.hook(operation, key) == DROP:
            self.close_connection = True
            return
        response = real.send(bucket.minio.port, self.command, self.path, body, dict(self.headers))
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() != "transfer-encoding":
                self.send_header(name, value)
        if "Content-Length" not in response.headers:
            self.send_header("Content-Length", str(len(response.body)))
        self.end_headers()
        self.wfile.write(response.body)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward


class FileHandler(socketserver.StreamRequestHandler):
    def handle(self):
        operation, _, key = self.rfile.readline().decode().removesuffix("\n").partition(" ")
        self.server.hook(operation, key)


@contextlib.contextmanager
def intercepted(programs, store, hook, more_yaml="", with_listings=True):
    """Yields a function that starts a collector and returns its Reghad. `more_yaml` continues the storage section.

    A directory is listed with one call for each subdirectory, which `with_listings=False` leaves alone."""
    programs, errors = pathlib.Path(programs).resolve(), []

    def checked_hook(operation, key):
        try:
            return hook(operation, key)
        except Exception as error:
            errors.append(error)
            return None

    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        config, environment = pathlib.Path(directory, "config.yml"), {}
        if isinstance(store, real.S3Bucket):
            server = Proxy(("127.0.0.1", 0), ProxyHandler)
            config.write_text("version: 0.1\n" + store.yaml_for(server.server_address[1]) + more_yaml)
        else:
            server = FileServer(f"{directory}/socket", FileHandler)
            config.write_text(store.yaml + more_yaml)
            environment = {
                "LD_PRELOAD": str(programs.parent / "tests/libintercept.so"),
                "ASAN_OPTIONS": "verify_asan_link_order=0",
                "INTERCEPT_SOCKET": server.server_address,
                **({"INTERCEPT_LISTINGS": "1"} if with_listings else {}),
            }
        server.store, server.hook = store, checked_hook
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        stack.callback(server.server_close)
        stack.callback(server.shutdown)

        def start():
            wait_for("the last collector's requests to end", lambda: not server.connections, 120, every=0.02)
            reghad = Reghad([programs / "regha-gc", "serve", config], environment)
            stack.callback(reghad.process.wait)
            stack.callback(reghad.process.kill)
            return reghad

        yield start
    if errors:
        raise errors[0]
