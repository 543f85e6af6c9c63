# SPDX-License-Identifier: GPL-2.0-or-later
"""Three Garage servers on loopback, which keep their data while their programs change."""

import contextlib
import itertools
import pathlib
import subprocess
import tempfile

import garage
from machine import wait_for
from real import Minio, Server, send


class Node(Server):
    region, access_key, secret_key = garage.REGION, garage.ACCESS_KEY, garage.SECRET_KEY

    def __init__(self, directory, environment):
        super().__init__()
        self.environment = environment
        rpc_port, self.admin_port = garage.free_ports(2)
        self.config, self.log = directory / "garage.toml", directory / "log"
        ports = (self.port, rpc_port, self.admin_port)
        self.config.write_text(garage.configuration(directory, "127.0.0.1", 3, ports, durable=True))
        self.config.chmod(0o600)

    def start(self, program):
        self.program = program
        self.spawn([program, "-c", self.config, "server"], self.environment, self.log, self.fetch_health)

    def fetch_health(self):
        return send(self.admin_port, "GET", "/health")

    def run(self, *words):
        argv = [self.program, "-c", self.config, *words]
        return subprocess.run(argv, capture_output=True, text=True, timeout=60, check=False)

    def try_request(self, method, key="", query=None, body=b"", headers=None):
        return Minio.request(self, method, f"/{garage.BUCKET}/{key}", query, body, headers)

    def request(self, method, key="", query=None, body=b"", headers=None):
        response = self.try_request(method, key, query, body, headers)
        assert response.status < 300, (method, key, query, response.body)
        return response.body.decode()

    def read_cpu_ticks(self):
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return int(fields[11]) + int(fields[12])


class GarageTrio(contextlib.ExitStack):
    def create(self, program, environment):
        self.nodes = []
        for _ in range(3):
            directory = self.enter_context(tempfile.TemporaryDirectory(prefix="regha-garage-", dir="/dev/shm"))
            node = Node(pathlib.Path(directory), environment)
            node.start(program)
            self.nodes.append(self.enter_context(node))
        self.push(self.print_logs_on_error)
        garage.initialize([node.run for node in self.nodes])
        self.connect()

    def print_logs_on_error(self, error_type, *_):
        for number, node in enumerate(self.nodes if error_type else ()):
            print(f"server {number}, exit status {node.process.poll()}:\n{node.log.read_text()[-2000:]}")

    def connect(self):
        for node, other in itertools.permutations(self.nodes, 2):
            identity = other.run("node", "id", "-q").stdout.strip()
            wait_for("a connection", lambda: node.run("node", "connect", identity).returncode == 0, 60)
        for node in self.nodes:
            wait_for("a whole cluster", lambda: b"fully operational" in node.fetch_health().body, 60)

    def restart(self, programs):
        for node, program in zip(self.nodes, programs, strict=True):
            node.stop()
            node.start(program)
        self.connect()
