# SPDX-License-Identifier: GPL-2.0-or-later
"""A reverse proxy with TLS on port 8443: front_proxy.py SETTINGS. Each request reads that JSON file again."""

import base64
import http.client
import http.server
import json
import pathlib
import ssl
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    def reply(self, status, headers=(), body=b""):
        self.send_response(status)
        for header in headers:
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)

    def forward(self, backend):
        scheme, _, host = backend.partition("://")
        if scheme == "https":
            context = ssl.create_default_context()
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            connection = http.client.HTTPSConnection(host, context=context)
        else:
            connection = http.client.HTTPConnection(host)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        connection.request(self.command, self.path, body, {**self.headers, "X-Forwarded-Proto": "https"})
        response = connection.getresponse()
        self.reply(response.status, response.getheaders(), response.read())

    def do_GET(self):
        settings = json.loads(pathlib.Path(sys.argv[1]).read_text())
        login = base64.b64encode(settings["login"].encode()).decode()
        if settings["denies"]:
            self.reply(403)
        elif "/blobs/" in self.path and settings.get("breaks_blobs"):
            self.reply(502)
        elif login and self.headers["Authorization"] != f"Basic {login}":
            self.reply(401, [("WWW-Authenticate", 'Basic realm="proxy"')])
        else:
            try:
                self.forward(settings["backend"])
            except OSError:
                self.reply(502)

    def do_POST(self):
        self.do_GET()

    def do_PATCH(self):
        self.do_GET()

    def do_DELETE(self):
        self.do_GET()


def main():
    server = http.server.ThreadingHTTPServer(("", 8443), Handler)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("/etc/ssl/own.crt", "/etc/ssl/own.key")
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()


if __name__ == "__main__":
    main()
