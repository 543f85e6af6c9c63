# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests the tools' HTTP client against servers on loopback."""

import collections
import http.server
import os
import ssl
import subprocess
import tempfile
import threading
import unittest

import pytest

pytestmark = [pytest.mark.slow, pytest.mark.sanitized]

OK, WRITE_ERROR, TOO_MANY_REDIRECTS, UNVERIFIED = 0, 23, 47, 60  # libcurl's results
VERIFY_ISSUER, VERIFY_NOTHING = 1, 2
Response = collections.namedtuple("Response", "result status header body")


class Handler(http.server.BaseHTTPRequestHandler):
    def respond(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.command, self.headers["Authorization"], body))
        self.server.user_agent = self.headers["User-Agent"]
        self.send_response(307 if "Location" in self.server.headers else 200)
        for name, value in {**self.server.headers, "Content-Length": 5}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(b"hello")

    do_GET = do_POST = do_PUT = respond

    def log_message(self, *arguments):
        pass


class Client(unittest.TestCase):
    @pytest.fixture(autouse=True)
    def find_driver(self, build):
        self.driver = build / "tests/http_client_driver"

    def serve(self, headers=(), host="127.0.0.1", tls=None):
        server = http.server.HTTPServer((host, 0), Handler)
        server.headers, server.requests = dict(headers), []
        server.url = f"{'https' if tls else 'http'}://{host}:{server.server_port}/"
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def send(self, server, **request):
        environment = {**os.environ, "url": server.url, **{name: str(value) for name, value in request.items()}}
        run = subprocess.run([self.driver], env=environment, stdout=subprocess.PIPE, text=True, timeout=60, check=False)
        result, status, header, body = run.stdout.splitlines()
        self.assertEqual(run.returncode, int(result) != OK)
        return Response(int(result), int(status), header, body)

    def test_sends_method_login_and_body(self):
        server = self.serve()
        self.send(server, token="t")
        self.send(server, body="")
        self.send(server, method="PUT", body="data", header="Authorization: other")
        self.assertEqual(self.send(server, connects_only=1), (OK, 0, "-", ""))
        self.assertEqual(server.requests, [("GET", "Bearer t", b""), ("POST", None, b""), ("PUT", "other", b"data")])

    def test_user_agent_can_be_omitted(self):
        server = self.serve()
        self.send(server)
        self.assertRegex(server.user_agent, "^regha/")
        self.send(server, header="User-Agent:")
        self.assertIsNone(server.user_agent)

    def test_ignores_the_proxy_of_the_environment(self):
        server, proxy = self.serve(), self.serve()
        self.send(server, http_proxy=proxy.url, no_proxy="", NO_PROXY="")
        self.assertEqual((len(server.requests), proxy.requests), (1, []))

    def test_follows_a_redirect_only_on_request_and_without_the_token(self):
        storage = self.serve(host="127.0.0.2")
        server = self.serve({"Location": storage.url, "X-Test": "first"})
        self.assertEqual(self.send(server), (OK, 307, "first", "hello"))
        self.assertEqual(self.send(server, redirects_max=1, token="t"), (OK, 200, "-", "hello"))
        self.assertEqual(storage.requests, [("GET", None, b"")])
        self.assertEqual(self.send(self.serve({"Location": "/"}), redirects_max=3).result, TOO_MANY_REDIRECTS)

    def test_limits_the_body(self):
        server = self.serve({"X-Test": "a"})
        self.assertEqual(self.send(server, response_bytes_max=5), (OK, 200, "a", "hello"))
        self.assertEqual(self.send(server, response_bytes_max=0), (WRITE_ERROR, 200, "a", ""))
        self.assertEqual(self.send(server, response_bytes_max=4, truncates_response=1), (OK, 200, "a", "hell"))

    def test_returns_a_header_whole_or_not_at_all(self):
        for headers, expected in (
            ({"x-test": "\t a b"}, "a b"),
            ({"Not-X-Test": "a", "X-Tests": "a"}, "-"),
            ({"X-Test": "proxy", "x-test": "backend"}, "backend"),
            ({"X-Test": "a" * 16}, "-"),
            ({"Long": "a" * 40000, "X-Test": "a"}, "-"),
        ):
            self.assertEqual(self.send(self.serve(headers)), (OK, 200, expected, "hello"))

    @pytest.mark.needs("openssl")
    def test_verifies_as_much_as_requested(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        ca, key = f"{directory}/ca", f"{directory}/key"
        options = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a -addext subjectAltName=IP:127.0.0.1"
        command = ["openssl", "req", "-x509", *options.split(), "-out", ca, "-keyout", key]
        subprocess.run(command, capture_output=True, check=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(ca, key)
        named, unnamed = self.serve(tls=tls), self.serve(host="127.0.0.2", tls=tls)
        self.assertEqual(self.send(named).result, UNVERIFIED)
        self.assertEqual(self.send(named, ca_path=ca).result, OK)
        self.assertEqual(self.send(unnamed, ca_path=ca).result, UNVERIFIED)
        self.assertEqual(self.send(unnamed, verification=VERIFY_ISSUER).result, UNVERIFIED)
        self.assertEqual(self.send(unnamed, verification=VERIFY_ISSUER, ca_path=ca).result, OK)
        self.assertEqual(self.send(unnamed, verification=VERIFY_NOTHING).result, OK)
