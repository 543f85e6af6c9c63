# SPDX-License-Identifier: GPL-2.0-or-later OR AGPL-3.0-only
"""Garage servers on loopback, an S3 client for them, and the main function of the reproductions."""

import contextlib
import hashlib
import hmac
import http.client
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
import traceback
import urllib.request
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple, NoReturn, TypeVar

ACCESS_KEY, SECRET_KEY, BUCKET = "GK" + os.urandom(12).hex(), os.urandom(32).hex(), "bucket"
RPC_SECRET = os.urandom(32).hex()
BLOCK_BYTES = 4096  # Garage keeps an object below 3 KiB in its row, without a block.
TIMEOUT_S = 120
ABSENT, PRESENT, SETUP_FAILED = 0, 1, 2
T = TypeVar("T")


class SetupError(Exception):
    """The situation that provokes the fault has not come about."""


def require(condition: object, message: str) -> None:
    if not condition:
        raise SetupError(message)


def poll(check: Callable[[], T], seconds: float) -> T:
    """Returns the first true result, or the last one."""
    deadline = time.monotonic() + seconds
    while not (result := check()) and time.monotonic() < deadline:
        time.sleep(0.2)
    return result


def wait_for(what: str, check: Callable[[], object], seconds: float = TIMEOUT_S) -> None:
    require(poll(check, seconds), f"timed out waiting for {what}")


def reserve_port() -> int:
    """Leaves a port in TIME_WAIT, so that the kernel gives it to no other socket before Garage binds it."""
    with socket.create_server(("127.0.0.1", 0)) as listener, socket.create_connection(listener.getsockname()) as client:
        listener.accept()[0].close()
        client.recv(1)
        return listener.getsockname()[1]


def sign(method: str, target: str, headers: dict[str, str]) -> dict[str, str]:
    """Adds a signature of version 4. The target must need no escaping, and each parameter must have an equals sign."""
    now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    headers = dict(sorted((headers | {"x-amz-date": now, "x-amz-content-sha256": "UNSIGNED-PAYLOAD"}).items()))
    path, _, query = target.partition("?")
    names, scope = ";".join(headers), f"{now[:8]}/garage/s3/aws4_request"
    fields = "".join(f"{name}:{value}\n" for name, value in headers.items())
    request = "\n".join([method, path, "&".join(sorted(query.split("&"))), fields, names, "UNSIGNED-PAYLOAD"])
    text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}"
    key = f"AWS4{SECRET_KEY}".encode()
    for word in *scope.split("/"), text:
        key = hmac.digest(key, word.encode(), "sha256")
    value = f"AWS4-HMAC-SHA256 Credential={ACCESS_KEY}/{scope},SignedHeaders={names},Signature={key.hex()}"
    return headers | {"authorization": value}


class Response(NamedTuple):
    status: int
    body: bytes
    etag: str

    def find(self, element: str) -> str:
        match = re.search(f"<{element}>(.*?)</{element}>", self.body.decode(errors="replace"))
        return match[1] if match else ""

    def __str__(self) -> str:
        if not self.status:
            return "connection closed"
        return f"{self.status} {self.find('Message') or f'with {len(self.body)} bytes'}"


def receive(connection: http.client.HTTPConnection) -> Response:
    """If the server breaks off, the response has the part of the body that arrived, or the status 0."""
    with contextlib.closing(connection):
        try:
            response = connection.getresponse()
        except ConnectionError:
            return Response(0, b"", "")
        try:
            body = response.read()
        except http.client.IncompleteRead as error:
            body = error.partial
        return Response(response.status, body, response.getheader("ETag", ""))


class Server:
    def __init__(self, program: str, directory: pathlib.Path, copies: int, settings: str) -> None:
        self.program, self.directory, self.config = program, directory, directory / "garage.toml"
        self.log, self.data = directory / "log", directory / "data"
        self.port, self.admin_port, rpc_port = reserve_port(), reserve_port(), reserve_port()
        self.environment = {"RUST_LOG": "garage=warn,garage_table::sync=debug", "NO_COLOR": "1"}
        self.process: subprocess.Popen[bytes] | None = None
        self.address = ""  # ID@HOST:PORT
        (directory / "meta").mkdir(parents=True)
        self.config.touch(0o600)
        self.config.write_text(f"""\
metadata_dir = "{directory}/meta"
data_dir = "{self.data}"
replication_factor = {copies}
block_size = {BLOCK_BYTES}
rpc_bind_addr = "127.0.0.1:{rpc_port}"
rpc_public_addr = "127.0.0.1:{rpc_port}"
rpc_secret = "{RPC_SECRET}"
{settings}
[s3_api]
s3_region = "garage"
api_bind_addr = "127.0.0.1:{self.port}"
[admin]
api_bind_addr = "127.0.0.1:{self.admin_port}"
""")

    def start(self) -> None:
        with self.log.open("ab") as log:
            argv = [self.program, "-c", self.config, "server"]
            self.process = subprocess.Popen(argv, stdout=log, stderr=log, env=self.environment)
        wait_for("a server's start", self._is_listening)
        self.address = self.run("node", "id", "-q").strip()

    def _is_listening(self) -> bool:
        require(self.process.poll() is None, f"Garage has exited:\n{self.log.read_text()[-2000:]}")
        with contextlib.suppress(ConnectionError, SetupError):
            for port in self.port, self.admin_port:
                socket.create_connection(("127.0.0.1", port)).close()
            return bool(self.run("status"))
        return False

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def run(self, *words: str) -> str:
        """Runs `garage WORD...` against this server."""
        argv = [self.program, "-c", self.config, *words]
        done = subprocess.run(argv, capture_output=True, text=True, timeout=TIMEOUT_S, env={}, check=False)
        require(done.returncode == 0, f"garage {' '.join(words[:2])}: {done.stderr}")
        return done.stdout

    def call(self, endpoint: str, body: object) -> Any:
        """Calls an endpoint of the admin API that concerns one node."""
        answer = json.loads(self.run("json-api", endpoint, json.dumps({"node": "self", "body": body})))
        require(answer["success"], f"{endpoint}: {answer['error']}")
        return next(iter(answer["success"].values()))

    def metric(self, name: str, table: str = "") -> float:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{self.admin_port}/metrics", timeout=TIMEOUT_S) as response:
            samples = re.findall(rf"^(?:garage_)?{name}(?:_total)?({{.*}})? (\S+)$", response.read().decode(), re.M)
        return sum(float(value) for labels, value in samples if not table or f'table_name="{table}"' in labels)

    def sync_worker(self) -> dict[str, Any]:
        """The status of the worker that sends this server's objects to the others."""
        return next((each for each in self.call("ListWorkers", {}) if each["name"] == "object sync"), {})

    def sync(self) -> None:
        """Runs a full sync of the objects to its end."""

        def count_syncs() -> int:
            return self.log.read_text().count(" object: Completed full sync")

        wait_for("the Merkle tree", lambda: self.metric("table_merkle_updater_todo_queue_length", "object") == 0)
        wait_for("an idle sync worker", lambda: self.sync_worker().get("state") == "idle")
        before = count_syncs()
        self.run("repair", "--yes", "tables")
        wait_for("a full sync", lambda: count_syncs() > before and self.sync_worker()["state"] == "idle")

    def begin(self, method: str, target: str, headers: dict[str, str]) -> http.client.HTTPConnection:
        """Sends only the head of an S3 request. The target is a key with an optional query."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT_S)
        path = f"/{BUCKET}/{target}"
        connection.putrequest(method, path, skip_host=True)
        for name, value in sign(method, path, headers | {"host": f"127.0.0.1:{self.port}"}).items():
            connection.putheader(name, value)
        connection.endheaders()
        return connection

    def try_request(self, method: str, target: str, body: bytes = b"") -> Response:
        connection = self.begin(method, target, {"content-length": str(len(body))})
        connection.send(body)
        return receive(connection)

    def request(self, method: str, target: str, body: bytes = b"") -> Response:
        response = self.try_request(method, target, body)
        require(response.status < 300, f"{method} {target}: {response}")
        return response

    def create_upload(self, key: str) -> str:
        """Returns the target of the requests for the new multipart upload."""
        return f"{key}?uploadId={self.request('POST', f'{key}?uploads=').find('UploadId')}"

    def complete_upload(self, upload: str, etags: Iterable[str]) -> Response:
        parts = (f"<Part><PartNumber>{n}</PartNumber><ETag>{etag}</ETag></Part>" for n, etag in enumerate(etags, 1))
        body = f"<CompleteMultipartUpload>{''.join(parts)}</CompleteMultipartUpload>"
        return self.try_request("POST", upload, body.encode())


class Cluster(contextlib.ExitStack):
    """Each server has a copy of everything. Closing the cluster kills the servers and removes their files."""

    def __init__(self, program: str) -> None:
        super().__init__()
        self.program = program
        self.directory = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="garage-fault-")))
        self.servers: list[Server] = []

    def create(self, *settings: str) -> list[Server]:
        """Prepares one server for each argument, which has additional lines for its garage.toml."""
        for number, lines in enumerate(settings, 1):
            self.servers.append(Server(self.program, self.directory / str(number), len(settings), lines))
        return self.servers

    def start(self, count: int = 0) -> list[Server]:
        """Starts that many servers with Garage's defaults, or those of create(), and makes the key and the bucket."""
        first = self.create(*[""] * count)[0]
        for server in self.servers:
            self.callback(server.kill)
            server.start()
        self.connect()
        for number, server in enumerate(self.servers):
            first.run("layout", "assign", "-z", f"zone{number}", "-c", "1G", server.address[:16])
        first.run("layout", "apply", "--version", "1")
        for server in self.servers:
            wait_for("the layout", lambda: json.loads(server.run("json-api", "GetClusterLayout"))["version"] == 1)
        first.run("key", "import", "--yes", ACCESS_KEY, SECRET_KEY)
        first.run("bucket", "create", BUCKET)
        first.run("bucket", "allow", "--read", "--write", BUCKET, "--key", ACCESS_KEY)
        for server in self.servers:
            wait_for("the bucket", lambda: server.try_request("GET", "").status == 200)
        return self.servers

    def connect(self) -> None:
        """A connection to a killed server counts as open until a write fails, so only an answer is proof."""

        def reaches_all(server: Server) -> bool:
            others = [each.address for each in self.servers if each is not server]
            server.run("json-api", "ConnectClusterNodes", json.dumps(others))
            answers = json.loads(server.run("json-api", "GetNodeInfo", '{"node": "*", "body": null}'))
            return len(answers["success"]) == len(self.servers)

        for server in self.servers:
            wait_for("an answer of each server", lambda: reaches_all(server))

    def sync(self) -> None:
        """After this, no server begins a sync of its own accord for ten minutes."""
        for server in self.servers:
            server.sync()


def main(is_fault_present: Callable[[Cluster], bool]) -> NoReturn:
    if len(sys.argv) != 2:
        print(f"usage: python3 {sys.argv[0]} /path/to/garage", file=sys.stderr)
        sys.exit(SETUP_FAILED)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        with Cluster(os.path.abspath(sys.argv[1])) as cluster:
            is_present = is_fault_present(cluster)
    except Exception as error:  # Python's own exit status would mean that the fault is present.
        print("SETUP FAILED:", error if isinstance(error, SetupError) else traceback.format_exc(), file=sys.stderr)
        sys.exit(SETUP_FAILED)
    print("FAULT PRESENT" if is_present else "FAULT ABSENT")
    sys.exit(PRESENT if is_present else ABSENT)
