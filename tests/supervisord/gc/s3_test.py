# SPDX-License-Identifier: GPL-2.0-or-later
"""Real MinIO verifies the signatures of regha-gc.

REGHA_LIBCURL may name another libcurl.so.4 to run with, such as that of RHEL 9."""
import os
import pathlib
import select
import socket
import socketserver
import ssl
import subprocess
import tempfile
import threading
import unittest

import pytest

from paths import PROGRAMS
from supervisord.gc import real
from supervisord.gc.pretended import Reghad, data

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

PROGRAM = PROGRAMS / "regha-gc"
LIBRARY = {"LD_PRELOAD": os.environ["REGHA_LIBCURL"]} if "REGHA_LIBCURL" in os.environ else {}


class Relay(socketserver.BaseRequestHandler):
    """Passes a connection to MinIO and records what the client sends. After CONNECT it terminates TLS."""

    def handle(self):
        client = self.request
        if client.recv(7, socket.MSG_PEEK | socket.MSG_WAITALL) == b"CONNECT":
            self.server.sent.append(client.recv(65536))
            client.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            client = self.server.context.wrap_socket(client, server_side=True)
        with client, socket.create_connection(("127.0.0.1", self.server.minio_port)) as store:
            while chunk := (source := select.select([client, store], [], [])[0][0]).recv(65536):
                if source is client:
                    self.server.sent.append(chunk)
                (store if source is client else client).sendall(chunk)


class Signing(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        real.require("minio")
        temporary = tempfile.TemporaryDirectory()
        cls.addClassCleanup(temporary.cleanup)
        cls.directory = pathlib.Path(temporary.name)
        cls.minio = real.Minio(cls.directory)
        cls.addClassCleanup(cls.minio.stop)

    def setUp(self):
        self.relay = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay)
        self.relay.sent, self.relay.minio_port, self.relay.handle_error = [], self.minio.port, lambda *_: None
        threading.Thread(target=self.relay.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(self.relay.server_close)
        self.addCleanup(self.relay.shutdown)
        self.address = f"127.0.0.1:{self.relay.server_address[1]}"
        self.bucket = self.minio.bucket(root="a b+c=d&e%41~ä,@")
        self.bucket.image(self.bucket.layer("config"), tag="latest")
        self.garbage = self.bucket.layer("garbage")
        self.minio.wait_for_next_second()

    def collect(self, endpoint, **environment):
        config = self.directory / "config.yml"
        config.write_text("version: 0.1\n" + self.bucket.yaml.replace(f"http://127.0.0.1:{self.minio.port}", endpoint))
        return Reghad([PROGRAM, "serve", config], {**LIBRARY, **environment}).run(grace=1e-3)

    def assert_collects(self, endpoint, **environment):
        self.assertEqual(self.collect(endpoint, **environment).reason, "")
        self.assertIsNone(self.bucket.get(data(self.garbage)))
        return b"".join(self.relay.sent)

    def test_signs_without_libcurl(self):
        """The signer of libcurl 7.76 omits the port. That of every version spells its header X-Amz-Date."""
        sent = self.assert_collects(f"http://{self.address}")
        self.assertEqual((b"\r\nx-amz-date: " in sent, b"X-Amz-Date" in sent), (True, False))

    def test_loopback_and_all_proxy_use_no_proxy(self):
        self.assert_collects(f"http://127.0.0.1:{self.minio.port}", http_proxy=self.address, ALL_PROXY=self.address)
        self.assertEqual(self.relay.sent, [])

    def test_https_proxy_and_ca(self):
        certificate, key = self.directory / "certificate", self.directory / "key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=store",
                        "-addext", "subjectAltName=DNS:store.test", "-keyout", key, "-out", certificate], check=True, capture_output=True)
        self.relay.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.relay.context.load_cert_chain(certificate, key)
        proxy = {"HTTPS_PROXY": f"http://user:password@{self.address}"}
        self.assertIn("certificate", self.collect("https://store.test", **proxy).reason)
        sent = self.assert_collects("https://store.test", SSL_CERT_FILE=str(certificate), **proxy)
        self.assertIn(b"Proxy-Authorization: Basic dXNlcjpwYXNzd29yZA==", sent)
        self.assertRegex(sent, rb"DELETE \S+X-Amz-Expires=")
