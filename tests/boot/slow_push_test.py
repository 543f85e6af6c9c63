# SPDX-License-Identifier: GPL-2.0-or-later
"""Real clients on slow links finish their pushes at the first attempt, and stalled uploads lock nobody out.

One node with 2 GiB gets all uploads, on port 443. Each client has a machine and a link of its own.
"""

import concurrent.futures
import contextlib
import dataclasses
import hashlib
import io
import itertools
import json
import os
import pathlib
import re
import signal
import tarfile
import threading
import time

import pytest

from boot.client_machine import ClientMachine, find_basic_programs
from boot.containerd import Containerd
from boot.docker_burst import DockerCommand
from boot.operate import use_node_proxy
from boot.resources import count_memory_kills
from processes import run
from waiting import wait_for

pytestmark = pytest.mark.long
MIB = 1 << 20
FAST_UPLOAD_COUNT, FAST_LAYER_BYTES = 10, 40 * MIB
STALLED_COUNT = 200
ADDRESSES = (f"10.0.0.{number}" for number in itertools.count(201))


@dataclasses.dataclass(frozen=True)
class Push:
    link_kbit: int
    layer_count: int
    layer_bytes: int
    pause_s: int = 0


PUSHES = {
    "256 kbit/s": Push(256, 5, 300_000),
    "14 layers": Push(800, 14, 400_000),
    "pause": Push(16_000, 1, 12 * MIB, pause_s=60),
}
SMALL_PUSH = Push(1_000_000, 3, 2 * MIB)


class Client(ClientMachine):
    def __init__(self, cluster):
        super().__init__(find_basic_programs())
        self.cluster, self.timeout_s = cluster, 900

    def prepare(self):
        self.start(self.cluster.lan, next(ADDRESSES))
        self.shell("sysctl net.ipv4.tcp_congestion_control=reno")  # See rollout_test.py.
        return self

    def count_sent_bytes(self):
        return int(self.shell("grep eth0: /proc/net/dev").split()[9])

    def pause(self, seconds):
        """The pause is the fault under test, so it takes a fixed time."""
        pids = map(int, run("ip", "netns", "pids", self.name).split())
        (pid,) = (pid for pid in pids if self.is_sender(pid))
        os.kill(pid, signal.SIGSTOP)
        time.sleep(seconds)
        os.kill(pid, signal.SIGCONT)

    def is_sender(self, pid):
        with contextlib.suppress(OSError):
            return pathlib.Path(f"/proc/{pid}/comm").read_text().strip() == self.PROCESS
        return False

    def push(self, push):
        """Returns the seconds."""
        repository = f"slow/{time.time_ns()}"
        self.build(repository, push)
        self.shell(f"tc qdisc replace dev eth0 root tbf rate {push.link_kbit}kbit burst 32kb latency 400ms")
        started, pauses_at = time.monotonic(), self.count_sent_bytes() + push.layer_bytes // 4
        with concurrent.futures.ThreadPoolExecutor() as pool:
            sent = pool.submit(self.send, repository, push)
            if push.pause_s:
                wait_for("a part of the layer", lambda: sent.done() or self.count_sent_bytes() > pauses_at, 600, 0.1)
                assert not sent.done(), sent.result()
                self.pause(push.pause_s)
            sent.result()
        seconds = round(time.monotonic() - started)
        self.cluster.client.pull(repository, "0")
        return seconds


class ContainerdClient(Client):
    PROCESS = "containerd_clie"

    def prepare(self):
        """Compiles the program now, because the compiler would slow the pushes of the other clients."""
        super().prepare()
        self.pusher = Containerd(self.cluster, self.cluster.client.using(network=self.name))
        return self

    def build(self, repository, push):
        """This client generates its layers."""

    def send(self, repository, push):
        result = self.pusher.push_at_once(repository, 1, layers=push.layer_count, bytes=push.layer_bytes, attempts=1)
        assert result["finished"] == 1, result


def make_archive(files):
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            tar.addfile(member, io.BytesIO(content))
    return archive.getvalue()


class DockerClient(Client):
    PROCESS = "dockerd"

    def prepare(self):
        super().prepare()
        self.write("/etc/docker/daemon.json", '{"max-concurrent-uploads": 14}')
        self.start_docker()
        instructions = json.loads(self.cluster.members[0].shell("reghactl -j certificate ca"))["instructions"]
        self.paste(re.match(r".*?docker login [^\n]*", instructions, re.S)[0], self.cluster.client.login[1])
        return self

    def build(self, repository, push):
        layers = {f"{n}.tar": make_archive({str(n): os.urandom(push.layer_bytes)}) for n in range(push.layer_count)}
        diff_ids = [f"sha256:{hashlib.sha256(layer).hexdigest()}" for layer in layers.values()]
        config = {"architecture": "amd64", "os": "linux", "rootfs": {"type": "layers", "diff_ids": diff_ids}}
        name = f"{self.environment['REGISTRY']}/{repository}:0"
        manifest = [{"Config": "config.json", "RepoTags": [name], "Layers": list(layers)}]
        files = {"config.json": json.dumps(config).encode(), "manifest.json": json.dumps(manifest).encode()}
        pathlib.Path(f"/proc/{self.pid}/root/opt/image.tar").write_bytes(make_archive(layers | files))
        self.shell("docker load --input /opt/image.tar")

    def send(self, repository, push):
        output = self.shell(f"docker push $REGISTRY/{repository}:0")
        assert "Retrying" not in output, output


CLIENTS = {"containerd": ContainerdClient, "docker": DockerClient}


@pytest.fixture(scope="module")
def cluster(open_cluster):
    with open_cluster(memory_mib=2048) as cluster:
        use_node_proxy(cluster.create())
        with cluster.one_serving_node():
            yield cluster


@pytest.fixture(autouse=True)
def no_process_is_killed(cluster):
    yield
    assert not any(cluster.on_all(count_memory_kills))


def count_suspensions(cluster):
    journal = run("journalctl", f"--root={cluster.active().root}", "--output=cat", seconds=300)
    return journal.count("suspending a stalled upload")


@contextlib.contextmanager
def fast_uploads(cluster):
    """Yields the list of the finished uploads. All have the same layer, which spares the disks."""
    layer, has_ended, finished = os.urandom(FAST_LAYER_BYTES), threading.Event(), []
    digest = f"sha256:{hashlib.sha256(layer).hexdigest()}"

    def repeat():
        while not has_ended.is_set():
            with DockerCommand(cluster.client, "fast") as command:
                command.finish_upload(command.patch(command.start_upload(), [layer]), digest)
            finished.append(digest)

    with concurrent.futures.ThreadPoolExecutor(FAST_UPLOAD_COUNT) as pool:
        uploaders = [pool.submit(repeat) for _ in range(FAST_UPLOAD_COUNT)]
        try:
            yield finished
        finally:
            has_ended.set()
        for uploader in uploaders:
            uploader.result()


@pytest.mark.parametrize("client_name", CLIENTS)
@pytest.mark.parametrize("push_name", PUSHES)
def test_lone_client_finishes(cluster, client_name, push_name):
    with CLIENTS[client_name](cluster) as client:
        seconds = client.prepare().push(PUSHES[push_name])
    assert count_suspensions(cluster) == 0
    return f"{seconds} s"


@pytest.mark.parametrize("client_name", CLIENTS)
def test_slow_clients_finish_beside_fast_uploads(cluster, client_name):
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(CLIENTS[client_name](cluster)).prepare() for _ in PUSHES]
        with fast_uploads(cluster) as finished, concurrent.futures.ThreadPoolExecutor() as pool:
            seconds = dict(zip(PUSHES, pool.map(Client.push, clients, PUSHES.values()), strict=True))
    assert len(finished) > FAST_UPLOAD_COUNT
    return f"seconds: {seconds}, beside {len(finished)} fast uploads; {count_suspensions(cluster)} suspensions"


@pytest.mark.parametrize("declared_bytes", [None, 8 * MIB], ids=["without a length", "small"])
def test_pushes_pass_stalled_uploads(cluster, declared_bytes):
    with contextlib.ExitStack() as stack:
        clients = {name: stack.enter_context(make(cluster)).prepare() for name, make in CLIENTS.items()}
        for _ in range(STALLED_COUNT):
            command = stack.enter_context(DockerCommand(cluster.client, "stalled"))
            command.stall_upload(os.urandom(200_000), declared_bytes)
        seconds = {name: client.push(SMALL_PUSH) for name, client in clients.items()}
    return f"seconds: {seconds}; {count_suspensions(cluster)} suspensions so far"
