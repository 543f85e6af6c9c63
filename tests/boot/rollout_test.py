# SPDX-License-Identifier: GPL-2.0-or-later
"""Rollouts on a recommended cluster whose nodes have 2 GiB of memory."""

import concurrent.futures
import contextlib
import dataclasses
import hashlib
import os
import re
import resource
import time

import pytest

from registry_client import Command, ContentError, RegistryClient, digest, make_image
from resources import server_mib

pytestmark = pytest.mark.long
LAYER_BYTES, LAYER_COUNT = 40_000_000, 3
CONNECT_TIMEOUT_S = 30  # as in Docker and containerd
READ_TIMEOUT_S = 300  # as in containerd, for a pull without progress
SLOW_CLIENT_PAUSE_S = 20


@pytest.fixture(scope="module")
def cluster(open_cluster):
    _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
    with open_cluster(memory_mib=2048) as cluster:
        yield cluster.create()


class PullingClient(RegistryClient):
    def connect(self, host):
        connection = super().connect(host)
        connection.sock.settimeout(READ_TIMEOUT_S)
        return connection


def push_layers(cluster):
    images = [make_image(os.urandom(8).hex(), LAYER_BYTES) for _ in range(LAYER_COUNT)]
    for number, image in enumerate(images):
        cluster.client.push("large", f"v{number}", image)
    return [digest(image.blobs[-1]) for image in images]


def download(client, layer, pause_s):
    """Returns the number of retries. Only connecting is retried, so a transfer that is cut fails the test."""
    for retry_count in range(30):
        with contextlib.ExitStack() as stack:
            try:
                command = stack.enter_context(contextlib.closing(Command(client, "large")))
            except TimeoutError:
                continue
            response = command.begin_download(layer)
            time.sleep(pause_s)
            if layer != "sha256:" + hashlib.file_digest(response, "sha256").hexdigest():
                raise ContentError("the download was cut")
            return retry_count
    raise AssertionError("the client was never admitted")


@dataclasses.dataclass
class Rollout:
    seconds: int = 0
    retry_count: int = 0
    node_peak_mib: int = 0
    download_mib: float = 0
    health_codes: set = dataclasses.field(default_factory=set)


def roll_out(cluster, client_count, pause_s):
    layers = push_layers(cluster) * client_count
    client = PullingClient(**vars(cluster.client)).using(timeout_s=CONNECT_TIMEOUT_S)
    before, started, result = cluster.on_all(server_mib), time.monotonic(), Rollout()
    with concurrent.futures.ThreadPoolExecutor(len(layers)) as pool:
        downloads = [pool.submit(download, client, layer, pause_s) for layer in layers]
        while concurrent.futures.wait(downloads, timeout=2).not_done:
            used = [sum(sizes.values()) for sizes in cluster.on_all(server_mib)]
            growth = sum(used) - sum(sum(sizes.values()) for sizes in before)
            result.node_peak_mib = round(max(result.node_peak_mib, *used))
            result.download_mib = round(max(result.download_mib, growth / len(layers)), 1)
            metrics = cluster.members[0].http_get("/metrics")[1]
            result.health_codes.update(re.findall(r'regha_health_issues\{code="(.*)"\} [1-9]', metrics))
    result.seconds = round(time.monotonic() - started)
    errors = [repr(future.exception()) for future in downloads if future.exception()]
    assert not errors, f"{len(errors)} downloads failed with {set(errors)}: {result}"
    assert list(map(set, cluster.on_all(server_mib))) == list(map(set, before)), "a server has restarted"
    result.retry_count = sum(future.result() for future in downloads)
    return result


@pytest.mark.parametrize("pause_s", [SLOW_CLIENT_PAUSE_S, 0], ids=["slow", "fast"])
def test_hundred_clients_finish_without_a_retry(cluster, pause_s):
    result = roll_out(cluster, 100, pause_s)
    assert result.retry_count == 0 and result.download_mib <= 12, result
    return str(result)


def test_three_hundred_clients_take_turns(cluster):
    result = roll_out(cluster, 300, SLOW_CLIENT_PAUSE_S)
    assert "lb-memory-full" in result.health_codes
    return str(result)


def test_clients_of_layers_in_large_blocks_take_turns(cluster):
    """With the settings that regha 0.2.0 wrote."""
    cluster.members[0].shell("sed -i 's/download_mib = [0-9]*;//' /etc/regha/regha.conf; reghactl apply")
    for node in cluster.members:
        node.shell("sed -i '/^block_size/s/1MiB/10MiB/' /etc/garage.toml; systemctl restart garage")
    cluster.members[0].shell("reghactl wait 4m redundant")
    result = roll_out(cluster, 100, SLOW_CLIENT_PAUSE_S)
    assert "lb-memory-full" in result.health_codes
    return str(result)
