# SPDX-License-Identifier: GPL-2.0-or-later
"""Many slow pulls at a time, on links of limited rate; each notes how it ended and its longest gap."""
import contextlib
import dataclasses
import hashlib
import itertools
import threading
import time

from cluster import Cluster
from lab import CLIENT, VIP
from registry_client import CONNECTION_ERRORS, RegistryClient
from sharing import wait_states
from waiting import wait_for


class Everywhere(Cluster):
    """A registry of mode active-active on real MinIO; nothing is said of sharing."""

    def __init__(self):
        super().__init__(configuration={"registry_extra": 'mode = "active-active"; '})

    def write(self, path, text, *more, **options):
        """With the draintimeout that `reghactl setup` writes."""
        super().write(path, text.replace("draintimeout: 5s", "draintimeout: 30s"), *more, **options)

    def start_and_wait(self):
        self.start()
        wait_states(self.nodes)
        self.wait_whole()
        self.wait_serving(30)
        return self.wait_primary()

    def stock(self, sizes):
        found = self.make_images(sizes)
        for image in found:
            self.push(image)
        return found

    def limit_links(self):
        for node in self.nodes:
            node.run(*"tc qdisc replace dev eth0 root tbf rate 100mbit burst 128kb latency 50ms".split())


@dataclasses.dataclass
class Pull:
    port: int = 0
    got: int = 0
    gap_s: float = 0
    end: str = ""  # "ok", or why not
    last_s: float = 0  # when it last got something: bytes, or their end


class Pullers(contextlib.AbstractContextManager):
    """Each reads the largest layer of an image again and again, on a new connection, and never resumes."""

    def __init__(self, cluster, stock, count, pause_s=0):
        self.pulls, self._pause_s, self._stop = [], pause_s, threading.Event()
        self._client = RegistryClient(cluster.client, f"{VIP}:5000")
        self._threads = [threading.Thread(target=self._run, args=(image,))
                         for image in itertools.islice(itertools.cycle(stock), count)]
        for thread in self._threads:
            thread.start()

    def _run(self, image):
        while not self._stop.is_set():
            self.pulls.append(pull := Pull())
            try:
                with contextlib.closing(self._client.connect()) as connection:
                    pull.end = self._read(connection, image, pull)
            except CONNECTION_ERRORS as error:
                pull.end = type(error).__name__
                self._stop.wait(0.1)

    def _read(self, connection, image, pull):
        digest, found = max(image.blobs, key=image.blobs.get), hashlib.sha256()
        connection.request("GET", f"/v2/lab/{image.name}/blobs/sha256:{digest}")
        pull.port = connection.sock.getsockname()[1]
        answer = connection.getresponse()
        while data := answer.read1(65536):
            found.update(data)
            pull.got += len(data)
            pull.gap_s = max(pull.gap_s, time.monotonic() - pull.last_s if pull.last_s else 0)
            if self._stop.wait(self._pause_s):
                return "ok"
            pull.last_s = time.monotonic()
        pull.last_s = time.monotonic()
        if answer.status != 200:
            return f"status {answer.status}"
        return "ok" if found.hexdigest() == digest else "FIN" if pull.got < image.blobs[digest] else "wrong image"

    def receiving(self):
        return [pull for pull in self.pulls if pull.got and not pull.end]

    def at(self, node):
        """Those that this node is sending. Other clients, and sockets of former pulls, may have the same port."""
        lines = node.run("ss", "-Htn", "state", "established", f"sport = 5000 and dst {CLIENT}").stdout.splitlines()
        ports = {int(line.split()[3].rpartition(":")[2]) for line in lines}
        return [pull for pull in self.receiving() if pull.port in ports]

    def wait_ended(self, pulls):
        wait_for("the pulls to end", lambda: all(pull.end for pull in pulls), 120, every=0.1)

    def __exit__(self, *_):
        self._stop.set()
        for thread in self._threads:
            thread.join()
