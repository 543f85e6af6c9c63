# SPDX-License-Identifier: GPL-2.0-or-later
"""Rollouts and idle connections on recommended clusters whose nodes have 2 GiB or 1 GiB of memory."""

import collections
import concurrent.futures
import contextlib
import dataclasses
import functools
import hashlib
import multiprocessing.connection
import os
import re
import resource
import time
import traceback

import pytest

from nspawn_machine import run
from registry_client import Command, ContentError, RegistryClient, digest, make_image
from resources import server_mib

pytestmark = pytest.mark.long
LAYER_BYTES, LAYER_COUNT = 40_000_000, 3
CONNECT_TIMEOUT_S = 30  # as in Docker and containerd
READ_TIMEOUT_S = 300  # as in containerd, for a pull without progress
SLOW_CLIENT_PAUSE_S = 20
CLIENT_PROCESS_COUNT = 12  # In one interpreter, the threads that read would starve those that log in.
ARRIVALS_PER_S, IDLE_S = 30, 30  # containerd keeps an idle connection that long


@pytest.fixture(scope="class")
def cluster(open_cluster, request):
    _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
    with open_cluster(memory_mib=request.cls.MEMORY_MIB) as cluster:
        cluster.create()
        # All machines share the host's TCP memory. After drops for lack of it, a host's default of BBR can pace a
        # download at a few kbit/s. Debian's default is loss-based, and Reno is the one that every namespace may use.
        for node in cluster.members:
            run("ip", "netns", "exec", node.name, "sysctl", "net.ipv4.tcp_congestion_control=reno")
        yield cluster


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


def make_client(cluster):
    return PullingClient(**vars(cluster.client)).using(timeout_s=CONNECT_TIMEOUT_S)


def read_layer(response, layer, pause_s):
    time.sleep(pause_s)
    if layer != "sha256:" + hashlib.file_digest(response, "sha256").hexdigest():
        raise ContentError("the download was cut")


def download(client, layer, pause_s):
    """Returns the number of retries. Only connecting is retried, so a transfer that is cut fails the test."""
    for retry_count in range(30):
        with contextlib.ExitStack() as stack:
            try:
                command = stack.enter_context(contextlib.closing(Command(client, "large")))
            except TimeoutError:
                continue
            read_layer(command.begin_download(layer), layer, pause_s)
            return retry_count
    raise AssertionError("the client was never admitted")


def download_on_idle_connection(command, layer, pause_s):
    with contextlib.closing(command):
        read_layer(command.request_blob(layer), layer, pause_s)
    return 0


@dataclasses.dataclass
class Rollout:
    seconds: int = 0
    retry_count: int = 0
    node_peak_mib: int = 0
    download_mib: float = 0
    health_codes: set = dataclasses.field(default_factory=set)
    was_degraded: bool = False


def try_download(job):
    """Returns the number of retries, or the error with the functions that it passed through."""
    try:
        return job()
    except Exception as error:
        return f"{error!r} in {'/'.join(frame.name for frame in traceback.extract_tb(error.__traceback__)[1:5])}"


def run_client_process(prepare, layers, pipe):
    jobs = [prepare(layer) for layer in layers]
    pipe.send("ready")
    pipe.recv()
    with concurrent.futures.ThreadPoolExecutor(len(jobs)) as pool:
        pipe.send(list(pool.map(try_download, jobs)))


@contextlib.contextmanager
def client_processes(prepare, layers):
    """Yields a pipe to each process once all are ready. A message starts its downloads; the reply has the outcomes."""
    context, pipes = multiprocessing.get_context("fork"), []
    with contextlib.ExitStack() as stack:
        for number in range(CLIENT_PROCESS_COUNT):
            pipe, child_end = context.Pipe()
            pipes.append(stack.enter_context(pipe))
            own_layers = layers[number::CLIENT_PROCESS_COUNT]
            process = context.Process(target=run_client_process, args=(prepare, own_layers, child_end))
            with child_end:
                process.start()
            stack.callback(process.join)
            stack.callback(process.kill)
        for pipe in pipes:
            pipe.recv()
        yield pipes


def run_downloads(cluster, prepare, layers):
    """`prepare` returns the function that downloads a layer. All those functions start at once."""
    with client_processes(prepare, layers) as pipes:
        before, started, result, outcomes = cluster.on_all(server_mib), time.monotonic(), Rollout(), []
        for pipe in pipes:
            pipe.send("start")
        while pipes:
            for pipe in multiprocessing.connection.wait(pipes, timeout=2):
                outcomes += pipe.recv()
                pipes.remove(pipe)
            used = [sum(sizes.values()) for sizes in cluster.on_all(server_mib)]
            growth = sum(used) - sum(sum(sizes.values()) for sizes in before)
            result.node_peak_mib = round(max(result.node_peak_mib, *used))
            result.download_mib = round(max(result.download_mib, growth / len(layers)), 1)
            metrics = cluster.members[0].http_get("/metrics")[1]
            result.health_codes.update(re.findall(r'regha_health_issues\{code="(.*)"\} [1-9]', metrics))
            if "lb-memory-full" in result.health_codes and not result.was_degraded:
                _, text = cluster.members[0].output("reghactl", "show", "health")
                result.was_degraded = bool(re.search("degraded: .* have to wait", text))
    result.seconds = round(time.monotonic() - started)
    errors = collections.Counter(outcome for outcome in outcomes if isinstance(outcome, str))
    assert not errors, f"{errors.total()} downloads failed with {dict(errors)}: {result}"
    assert list(map(set, cluster.on_all(server_mib))) == list(map(set, before)), "a server has restarted"
    result.retry_count = sum(outcomes)
    return result


def roll_out(cluster, client_count, pause_s):
    client, layers = make_client(cluster), push_layers(cluster) * client_count
    return run_downloads(cluster, lambda layer: functools.partial(download, client, layer, pause_s), layers)


def roll_out_on_idle_connections(cluster, client_count, pause_s):
    client, layers = make_client(cluster), push_layers(cluster) * client_count

    def log_in(layer):
        command = Command(client, "large")
        command.request("HEAD", f"blobs/{layer}", 200)
        return functools.partial(download_on_idle_connection, command, layer, pause_s)

    return run_downloads(cluster, log_in, layers)


def count_delayed_packets(cluster):
    counters = [node.shell("nft list counter inet regha_admit delayed") for node in cluster.members]
    return sum(int(re.search(r"packets (\d+)", counter)[1]) for counter in counters)


def visit(client):
    """Sends one small request, keeps the idle connection, and returns the response time."""
    started = time.monotonic()
    with contextlib.closing(client.connect(client.host)) as connection:
        connection.request("GET", "/v2/")
        response = connection.getresponse()
        assert response.status == 401 and response.read()
        seconds = time.monotonic() - started
        time.sleep(IDLE_S)
    return seconds


def check_that_idle_connections_delay_nobody(cluster):
    client, delayed_before = make_client(cluster), count_delayed_packets(cluster)
    started, count, visits = time.monotonic(), 2 * IDLE_S * ARRIVALS_PER_S, []
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        for number in range(count):
            time.sleep(max(0, started + number / ARRIVALS_PER_S - time.monotonic()))
            visits.append(pool.submit(visit, client))
    slowest_s = max(each.result() for each in visits)
    assert count_delayed_packets(cluster) == delayed_before, f"the slowest response took {slowest_s:.2f} s"
    return f"{count} served and none delayed; the slowest in {slowest_s:.2f} s"


def use_large_blocks(cluster):
    """The settings that regha 0.2.0 wrote."""
    cluster.members[0].shell("sed -i 's/download_mib = [0-9]*;//' /etc/regha/regha.conf; reghactl apply")
    for node in cluster.members:
        node.shell("sed -i '/^block_size/s/1MiB/10MiB/' /etc/garage.toml; systemctl restart garage")
    cluster.members[0].shell("reghactl wait 4m redundant")


class TestOneGib:
    MEMORY_MIB = 1024

    def test_idle_connections_delay_nobody(self, cluster):
        return check_that_idle_connections_delay_nobody(cluster)

    def test_idle_connections_all_begin_to_download(self, cluster):
        result = roll_out_on_idle_connections(cluster, 100, SLOW_CLIENT_PAUSE_S)
        assert result.was_degraded, result
        return str(result)

    def test_overload_ends_with_its_downloads(self, cluster):
        figure = check_that_idle_connections_delay_nobody(cluster)
        cluster.wait_healthy()
        return figure

    def test_idle_connections_delay_nobody_with_large_blocks(self, cluster):
        use_large_blocks(cluster)
        return check_that_idle_connections_delay_nobody(cluster)


class TestTwoGib:
    MEMORY_MIB = 2048

    @pytest.mark.parametrize("pause_s", [SLOW_CLIENT_PAUSE_S, 0], ids=["slow", "fast"])
    def test_hundred_clients_finish_without_a_retry(self, cluster, pause_s):
        result = roll_out(cluster, 100, pause_s)
        assert result.retry_count == 0 and result.download_mib <= 12, result
        return str(result)

    @pytest.mark.parametrize("start", [roll_out, roll_out_on_idle_connections], ids=["new", "idle"])
    def test_three_hundred_clients_take_turns(self, cluster, start):
        result = start(cluster, 300, SLOW_CLIENT_PAUSE_S)
        assert result.was_degraded, result
        return str(result)

    def test_clients_of_layers_in_large_blocks_take_turns(self, cluster):
        use_large_blocks(cluster)
        result = roll_out(cluster, 100, SLOW_CLIENT_PAUSE_S)
        assert result.was_degraded, result
        return str(result)
