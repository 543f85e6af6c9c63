# SPDX-License-Identifier: GPL-2.0-or-later
"""The pull-through cache of the whole-system test. Its images exceed its limit, so regha keeps evicting some."""

import contextlib
import functools
import pathlib
import socket
import tempfile

import upstream
from boot.recommended import CLIENT_ADDRESS, COMMAND_TIMEOUT_S
from boot.system.history import CORRUPT
from boot.traffic import in_namespace
from registry_client import REQUEST_ERRORS, StatusError

PORT, UPSTREAM_PORT = 5003, 8443
LIMIT_MIB = 12
TAGS = [f"v{number}" for number in range(2 * LIMIT_MIB)]  # A pull caches about 1 MiB.


class Cache(contextlib.ExitStack):
    """On a booted cluster. It opens its port if the nodes have ufw."""

    def __init__(self, cluster):
        super().__init__()
        self.cluster = cluster
        self.client = cluster.client.using(timeout_s=20)
        listen = functools.partial(in_namespace, cluster.lan.name, socket.create_server)
        self.upstream = self.enter_context(upstream.Upstream(listen, (CLIENT_ADDRESS, UPSTREAM_PORT)))

    def add(self):
        directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="regha-upstream-")))
        node = self.cluster.members[0]
        node.write("/root/upstream.crt", self.upstream.use_tls(directory, f"IP:{CLIENT_ADDRESS}").read_text())
        self.upstream.start()
        options = f"--port {PORT} --size {LIMIT_MIB}M --upstream-ca /root/upstream.crt"
        command = f"reghactl cache add hub https://{CLIENT_ADDRESS}:{UPSTREAM_PORT} {options}"
        output = node.run(*command.split(), seconds=COMMAND_TIMEOUT_S)
        self.cluster.on_all(lambda member: member.shell(f"! command -v ufw || ufw allow {PORT}/tcp"))
        self.cluster.wait_healthy()
        return output

    def _get(self, path, headers):
        name = self.client.host.partition(":")[0]
        response = self.client.using(host=f"{name}:{PORT}").send("GET", path, headers=headers)
        if response.status != 200:
            raise StatusError(response.status, f"GET {path}", response.body)
        return response.body

    def pull(self, history, name, tag):
        with history.record("cache", name, tag) as event:
            try:
                self.upstream.pull(self._get, tag)
            except AssertionError as error:
                event.value, event.detail = CORRUPT, str(error)
            except REQUEST_ERRORS as error:
                event.error = repr(error)
        return event

    def reader(self, history, generator):
        while True:
            yield self.pull(history, "pull", generator.choice(TAGS))

    def read_everything(self, history):
        for tag in TAGS:
            self.pull(history, "final", tag)
