# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults and checks for the scenarios on Garage and SeaweedFS."""
import collections
import concurrent.futures
import os
import threading
import time

from breaker_harmless import wait_armed
from lab import VIP
from registry_client import REQUEST_ERRORS, RegistryClient
from scenario import require
from waiting import wait_for

SETTLE_S, DEADLINE_S = 2, 3
Request = collections.namedtuple("Request", "kind start_s is_ok")


class Traffic:
    """`with Traffic(cluster, image) as traffic:` starts a manifest read, a blob read and a push five times a second."""

    def __init__(self, cluster, image):
        self._client, self._name = RegistryClient(cluster.client, f"{VIP}:5000", timeout_s=DEADLINE_S), image.name
        self._blob = min(image.blobs, key=image.blobs.get)
        self._stop, self._futures, self.requests = threading.Event(), [], []
        self._pool = concurrent.futures.ThreadPoolExecutor(200)
        self._scheduler = threading.Thread(target=self._schedule)

    def __enter__(self):
        self._scheduler.start()
        return self

    def __exit__(self, *_):
        self._stop.set()
        self._scheduler.join()
        self.requests = [future.result() for future in self._futures]
        self._pool.shutdown()

    def _schedule(self):
        while not self._stop.wait(0.2):
            self._futures += [self._pool.submit(self._measure, kind) for kind in ("manifest", "blob", "push")]

    def _measure(self, kind):
        start = time.monotonic()
        try:
            with self._client.command(f"lab/{self._name}") as command:
                if kind == "push":
                    command.upload(os.urandom(4096))
                else:
                    command.request("GET", "manifests/latest" if kind == "manifest" else f"blobs/sha256:{self._blob}", 200)
        except REQUEST_ERRORS:
            return Request(kind, start, False)
        return Request(kind, start, time.monotonic() - start <= DEADLINE_S)


def push_image(cluster):
    if not hasattr(cluster, "image"):
        cluster.image = cluster.make_images({"small": [200_000]})[0]
        cluster.push(cluster.image)
    return cluster.image


def power_off_under_traffic(cluster, node, seconds=8):
    """Powers the node off and leaves it off. Returns the requests that started SETTLE_S or more afterwards."""
    with Traffic(cluster, push_image(cluster)) as traffic:
        time.sleep(1)
        off_s = node.power_off() / 1e9
        time.sleep(seconds)
    return [request for request in traffic.requests if request.start_s >= off_s + SETTLE_S]


def summarize(requests):
    counts = ", ".join(f"{kind} {sum(each.is_ok for each in requests if each.kind == kind)}"
                       for kind in ("manifest", "blob", "push"))
    good = sum(request.is_ok for request in requests)
    return f"{good} of {len(requests)} requests ({100 * good / len(requests):.1f} %) succeeded within {DEADLINE_S} s ({counts})"


def health(node):
    return node.ctl("show", "health", check=False).stdout


def wait_healthy(cluster):
    wait_armed(cluster)
    for node in cluster.nodes:
        wait_for(f"good health on {node.name}", lambda: node.ctl("nagios", check=False).returncode == 0, 90, every=0.5)


def require_maint_refused(node, reason):
    done = node.ctl("maint", check=False, seconds=60)
    output = done.stdout + done.stderr
    require(done.returncode != 0 and reason in output and "MinIO" not in output, f"maint on {node.name}: {output}")


def health_and_maint(cluster):
    """One node may leave, a second may not, and no output mentions MinIO."""
    first, second = [node for node in cluster.nodes if node is not cluster.wait_primary()]
    wait_healthy(cluster)
    for words in (("show", "health"), ("show", "probes"), ("show", "breakers")):
        output = first.ctl(*words).stdout
        require("minio" not in output.lower(), f"{' '.join(words)}: {output}")
    output = first.ctl("maint", seconds=60).stdout
    require(f"{cluster.minio.name} keeps its quorum without this node" in output, f"maint: {output}")
    wait_for("the maintenance to be known", lambda: "maintenance" in second.ctl("show", "nodes").stdout, 30, every=0.2)
    require_maint_refused(second, f"{first.name} is down or in maintenance")
    first.ctl("ready", seconds=60)
    return "healthy; maint lets one node of three leave and refuses a second"
