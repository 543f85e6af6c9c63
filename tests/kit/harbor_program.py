# SPDX-License-Identifier: GPL-2.0-or-later
"""A stand-in for Harbor 2.15 on port 443. /run/fault names its fault, and the header X-Node its host.

Like the original, its health API always returns 200, ignores the storage, and keeps reporting the last
result while a component hangs.
"""

import base64
import contextlib
import hashlib
import http.server
import json
import pathlib
import socket
import ssl
import time

FAULT = pathlib.Path("/run/fault")
LOGIN = "Basic " + base64.b64encode(b"robot$probe:secret").decode()
MANIFEST_TYPE = "application/vnd.oci.image.manifest.v1+json"
REFUSED = 'failed to check health: Get "http://127.0.0.1:5000/": dial tcp 127.0.0.1:5000: connect: connection refused'


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def handle(self):
        with contextlib.suppress(OSError):
            super().handle()

    def do_GET(self):
        fault = FAULT.read_text()
        if self.path == "/api/v2.0/ping":
            self.reply(200, "Pong")
        elif self.path == "/api/v2.0/health":
            self.report_health(fault)
        elif fault == "lost database path":
            self.hang(fault)
        elif self.path.startswith("/service/token?service=harbor-registry&scope=repository"):
            is_known = self.headers["Authorization"] == LOGIN and fault != "deleted account"
            self.reply(200, {"token": "robot" if is_known else "anonymous", "expires_in": 1800})
        elif self.headers["Authorization"] != "Bearer robot" or fault == "deleted account":
            self.refuse(401, "UNAUTHORIZED")
        else:
            self.read_manifest(fault)

    def report_health(self, fault):
        components = [{"name": name, "status": "healthy"} for name in ("core", "database", "redis", "registry")]
        if fault == "stopped registry":
            components[-1] |= {"status": "unhealthy", "error": REFUSED}
        self.reply(200, {"status": components[-1]["status"], "components": components})

    def read_manifest(self, fault):
        if self.path != "/v2/library/probe/manifests/latest" or fault == "deleted image":
            self.refuse(404, "NOT_FOUND")
        elif fault == "hung registry":
            self.hang(fault)
        elif fault in ("storage errors", "stopped registry"):
            self.refuse(500, "UNKNOWN")
        elif fault == "empty mount" or MANIFEST_TYPE not in ",".join(self.headers.get_all("Accept")):
            self.refuse(404, "MANIFEST_UNKNOWN")
        else:
            self.reply(200, {"schemaVersion": 2, "mediaType": MANIFEST_TYPE})

    def hang(self, fault):
        while FAULT.read_text() == fault:
            time.sleep(0.2)
        self.close_connection = True

    def refuse(self, status, code):
        self.reply(status, {"errors": [{"code": code}]})

    def reply(self, status, value):
        body = (value if isinstance(value, str) else json.dumps(value)).encode()
        self.send_response_only(status)
        self.send_header("X-Node", socket.gethostname())
        self.send_header("Content-Length", str(len(body)))
        if status == 401:
            realm = f"https://{self.headers['Host']}/service/token"
            self.send_header("WWW-Authenticate", f'Bearer realm="{realm}",service="harbor-registry"')
        if status == 200 and "/manifests/" in self.path:
            self.send_header("Docker-Content-Digest", "sha256:" + hashlib.sha256(body).hexdigest())
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    server = http.server.ThreadingHTTPServer(("", 443), Handler)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("/run/harbor.pem")
    server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.serve_forever()
