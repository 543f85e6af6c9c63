# SPDX-License-Identifier: GPL-2.0-or-later
"""Pebble, an ACME server for tests."""

import contextlib
import http.client
import json
import pathlib
import ssl
import subprocess

from boot.recommended import CLIENT_ADDRESS
from boot.traffic import in_namespace
from processes import run
from registry_client import REQUEST_ERRORS
from waiting import wait_for

ACME_PORT, PEBBLE_MANAGEMENT_PORT, DNS_MANAGEMENT_PORT = 14000, 15000, 8055
SERVER = f"https://{CLIENT_ADDRESS}:{ACME_PORT}/dir"


class Pebble(contextlib.ExitStack):
    """The ACME server and its DNS server, on the clients' machine."""

    def __init__(self, namespace, directory):
        super().__init__()
        self.namespace, self.directory = namespace, pathlib.Path(directory)
        self.certificate = self.directory / "server.crt"

    def _spawn(self, *words):
        log = self.enter_context((self.directory / f"{words[0]}.log").open("w"))
        variables = ("PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0")
        command = ["ip", "netns", "exec", self.namespace, "env", *variables, *words]
        self.callback(self.enter_context(subprocess.Popen(command, stdout=log, stderr=log)).kill)

    def start(self):
        key, config = self.directory / "server.key", self.directory / "pebble.json"
        options = f"-x509 -nodes -newkey rsa:2048 -subj /CN=pebble -addext subjectAltName=IP:{CLIENT_ADDRESS}"
        run("openssl", "req", *options.split(), "-keyout", key, "-out", self.certificate)
        settings = {
            "listenAddress": f"{CLIENT_ADDRESS}:{ACME_PORT}",
            "managementListenAddress": f"{CLIENT_ADDRESS}:{PEBBLE_MANAGEMENT_PORT}",
            "certificate": str(self.certificate),
            "privateKey": str(key),
            "httpPort": 80,
            "certificateValidityPeriod": 90 * 24 * 3600,
        }
        config.write_text(json.dumps({"pebble": settings}))
        self._spawn("pebble-challtestsrv", "-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6=")
        self._spawn("pebble", "-config", config, "-dnsserver", "127.0.0.1:8053")

    def _request(self, connection, *request):
        def attempt():
            with contextlib.closing(connection), contextlib.suppress(*REQUEST_ERRORS):
                in_namespace(self.namespace, connection.request, *request)
                return [connection.getresponse().read().decode()]
            return None

        return wait_for("a response from Pebble", attempt, 30, 0.2)[0]

    def point_names_to(self, address):
        connection = http.client.HTTPConnection(CLIENT_ADDRESS, DNS_MANAGEMENT_PORT, timeout=30)
        self._request(connection, "POST", "/set-default-ipv4", json.dumps({"ip": address}))

    def trust(self):
        """Returns a TLS context that accepts only the certificates that Pebble has issued."""
        tls = ssl.create_default_context(cafile=self.certificate)
        connection = http.client.HTTPSConnection(CLIENT_ADDRESS, PEBBLE_MANAGEMENT_PORT, timeout=30, context=tls)
        return ssl.create_default_context(cadata=self._request(connection, "GET", "/roots/0"))

    def count_orders(self):
        return (self.directory / "pebble.log").read_text().count("Added order")
