# SPDX-License-Identifier: GPL-2.0-or-later
"""A proxy between a node's programs and its Garage, which delays every S3 read."""

import contextlib
import select
import socket
import socketserver
import threading
import time

from boot.traffic import in_namespace
from processes import run

S3_PORT, PROXY_PORT = 3900, 3990
PROXY_SOURCE = "127.0.0.2"
TO_STORE = f"ip saddr != {PROXY_SOURCE} ip daddr 127.0.0.1 tcp dport {S3_PORT}"
# NAT applies only to new connections, so the second chain ends those that exist.
TABLE = f"""table ip slow_store {{
    chain to_proxy {{ type nat hook output priority -100; {TO_STORE} redirect to :{PROXY_PORT}; }}
    chain bypass {{ type filter hook output priority 0; {TO_STORE} reject with tcp reset; }}
}}"""


class Relay(socketserver.BaseRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError), self.server.connect_to_store() as store:
            peers = {self.request: store, store: self.request}
            for end in peers:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                sender = select.select(list(peers), [], [])[0][0]
                data = sender.recv(1 << 16)
                if not data:
                    return
                if sender is self.request and data.split(b" ", 1)[0] in (b"GET", b"HEAD"):
                    time.sleep(self.server.delay_s)
                peers[sender].sendall(data)


class Proxy(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128

    def __init__(self, namespace):
        super().__init__(("127.0.0.1", PROXY_PORT), Relay)
        self.namespace, self.delay_s = namespace, 0

    def connect_to_store(self):
        return in_namespace(self.namespace, socket.create_connection, ("127.0.0.1", S3_PORT), None, (PROXY_SOURCE, 0))

    @contextlib.contextmanager
    def delay(self, seconds):
        self.delay_s = seconds
        try:
            yield
        finally:
            self.delay_s = 0


@contextlib.contextmanager
def store_proxy(node):
    nft = ("ip", "netns", "exec", node.name, "nft")
    with in_namespace(node.name, Proxy, node.name) as proxy, contextlib.ExitStack() as undo:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        undo.callback(proxy.shutdown)
        run(*nft, TABLE)
        undo.callback(run, *nft, "delete table ip slow_store")
        yield proxy
