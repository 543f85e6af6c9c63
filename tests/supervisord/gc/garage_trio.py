# SPDX-License-Identifier: GPL-2.0-or-later
"""Three Garage servers on loopback, which keep their data while their programs change."""

import contextlib
import copy
import functools
import hashlib
import itertools
import json
import os
import pathlib
import re
import subprocess
import tempfile

import engines
import garage
from supervisord.gc.real import Minio, S3Bucket, Server, send
from waiting import wait_for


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

    def stop(self):
        super().stop()
        if "FAKETIME" in self.environment:  # The library's files would fail a later process with the same ID.
            for name in "faketime_shm", "sem.faketime_sem":
                pathlib.Path(f"/dev/shm/{name}_{self.process.pid}").unlink(missing_ok=True)

    def fetch_health(self):
        return send(self.admin_port, "GET", "/health")

    def run(self, *words):
        argv = [self.program, "-c", self.config, *words]
        return subprocess.run(argv, capture_output=True, text=True, timeout=60, check=False)

    def try_connect(self, identities):
        """Garage counts a connection to a killed server as open until a write fails, so only an answer is proof."""
        self.run("json-api", "ConnectClusterNodes", json.dumps(identities))
        answers = self.run("json-api", "GetNodeInfo", json.dumps({"node": "*", "body": None}))
        return answers.returncode == 0 and len(json.loads(answers.stdout)["success"]) == len(identities)

    def try_request(self, method, key="", query=None, body=b"", headers=None):
        return Minio.request(self, method, f"/{garage.BUCKET}/{key}", query, body, headers)

    def request(self, method, key="", query=None, body=b"", headers=None):
        response = self.try_request(method, key, query, body, headers)
        assert response.status < 300, (method, key, query, response.body)
        return response.body.decode()

    def open_bucket(self):
        """S3Bucket needs a server whose request() takes a whole path."""
        server = copy.copy(self)
        server.request = functools.partial(Minio.request, self)
        return S3Bucket(server, garage.BUCKET, "")

    def read_cpu_ticks(self):
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return int(fields[11]) + int(fields[12])


def find_element(text, name):
    return re.search(f"<{name}>(.*?)</{name}>", text)[1].replace("&quot;", "").strip('"')


class Upload:
    def __init__(self, node, headers=None):
        self.node, self.key, self.etags = node, os.urandom(8).hex(), []
        answer = node.request("POST", self.key, {"uploads": ""}, headers=headers)
        self.query = {"uploadId": find_element(answer, "UploadId")}

    def put_part(self, content):
        self.node.request("PUT", self.key, self.query | {"partNumber": len(self.etags) + 1}, content)
        self.etags.append(hashlib.md5(content).hexdigest())

    def copy_part(self, source, begin, end, headers=None):
        """Returns whether the server has acknowledged the part."""
        fields = {"x-amz-copy-source": f"/{garage.BUCKET}/{source}", **(headers or {})}
        fields["x-amz-copy-source-range"] = f"bytes={begin}-{end - 1}"
        query = self.query | {"partNumber": len(self.etags) + 1}
        response = self.node.try_request("PUT", self.key, query, headers=fields)
        if response.status == 200:
            self.etags.append(find_element(response.body.decode(), "ETag"))
        return response.status == 200

    def complete(self, node):
        part = "<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>"
        parts = "".join(itertools.starmap(part.format, enumerate(self.etags, 1)))
        body = f"<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>".encode()
        return node.try_request("POST", self.key, self.query, body).status == 200


def find_faketime():
    """The path of the library, or None. Only root can fetch it."""
    pattern = "usr/lib/*/faketime/libfaketimeMT.so.1"
    if not any(engines.UNPACKED.glob(pattern)) and os.geteuid() == 0:
        engines.unpack("libfaketime", "faketime")
    return next(engines.UNPACKED.glob(pattern), None)


class GarageTrio(contextlib.ExitStack):
    def create(self, program, environment):
        self.nodes, self.environment = [], environment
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
        identities = [node.run("node", "id", "-q").stdout.strip() for node in self.nodes]
        for node in self.nodes:
            wait_for("an answer of each server", lambda: node.try_connect(identities), 120)
        for node in self.nodes:
            wait_for("a whole cluster", lambda: b"fully operational" in node.fetch_health().body, 60)

    def restart(self, programs):
        for node in self.nodes:
            node.stop()
        for node, program in zip(self.nodes, programs, strict=True):
            node.start(program)
        self.connect()

    def restart_with_clock(self, offset):
        library = find_faketime()
        assert library, "libfaketime is missing"
        clock = {"FAKETIME": offset, "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
        for node in self.nodes:
            node.environment = self.environment | clock | {"LD_PRELOAD": f"{self.environment['LD_PRELOAD']} {library}"}
        self.restart([node.program for node in self.nodes])

    def edit_settings(self, old, new):
        for node in self.nodes:
            node.config.write_text(node.config.read_text().replace(old, new))
