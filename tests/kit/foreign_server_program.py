# SPDX-License-Identifier: GPL-2.0-or-later
"""Demands a login as a registry does, and prints each request's path and Authorization header.

Usage: foreign_server_program.py PORT CERTIFICATE KEY CHALLENGE
"""

import http.server
import ssl
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.send_response(401)
        self.send_header("Docker-Distribution-Api-Version", "registry/2.0")
        self.send_header("WWW-Authenticate", sys.argv[4])
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_request(self, *_):
        print("request", self.path, self.headers["Authorization"], flush=True)


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(*sys.argv[2:4])
server = http.server.ThreadingHTTPServer(("", int(sys.argv[1])), Handler)
server.socket = context.wrap_socket(server.socket, server_side=True)
print("listening", flush=True)
server.serve_forever()
