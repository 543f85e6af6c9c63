# SPDX-License-Identifier: GPL-2.0-or-later
"""Rollouts, bursts of pushes and idle connections on recommended clusters whose nodes have 2 GiB or 1 GiB of memory.

These are benchmarks: a client's deadlines hold only on an idle host.
"""

import concurrent.futures
import contextlib
import dataclasses
import functools
import hashlib
import json
import re
import resource
import socket
import time

import pytest

import upstream
from boot import distribution
from boot.client_machine import ClientMachine, find_basic_programs
from boot.containerd import Containerd
from boot.docker_burst import DockerBurst
from boot.faults import repeated
from boot.operate import use_node_proxy
from boot.recommended import CLIENT_ADDRESS, VIP, Node
from boot.resources import count_memory_kills, count_tcp_refusals, server_mib, socket_mib
from boot.traffic import in_namespace
from processes import run
from waiting import wait_for

pytestmark = pytest.mark.benchmark
LAYER_BYTES, LAYER_COUNT = 40_000_000, 3
IMAGE = "large:v1"
STALL_S = 20
PUSHED_LAYER_BYTES = 32 << 20
PULLED_IMAGE, PULLED_LAYER_BYTES, PULLER_COUNT = "medium:v1", 8 << 20, 20
PUSHER_COUNT = {2: 10, 3: 100}[distribution.SELECTED.version]  # From the sizing table in regha-storage(7).
KUBELET_ATTEMPTS = 8
DOCKER_ADDRESS, DOCKER_TIMEOUT_S = "10.0.0.201", 1800
PROGRESS_TIMEOUT_S = 300
OUTAGE_CODES = {
    "registry-read-only",
    "registry-reads-failing",
    "public-url-failing",
    "registry-unhealthy",
    "storage-server-unresponsive",
    "storage-unreadable",
    "storage-unwritable",
    "vip-not-served",
}
TCP_MEMORY_SHARE = 0.092  # The default of net.ipv4.tcp_mem is 188 MiB on a machine with 2 GiB.
DEBIAN_TCP_RMEM = "4096 131072 6291456"  # Newer kernels allow 32 MiB.
SMALL_LAYER_BYTES = 1 << 20
CACHE_PORT, UPSTREAM_PORT, CACHED_LAYER_BYTES = 5003, 8080, 16 << 20
ARRIVALS_PER_S, IDLE_S = 30, 30  # containerd keeps an idle connection that long


@pytest.fixture(scope="class")
def cluster(open_cluster, request):
    _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
    with open_cluster(memory_mib=request.cls.MEMORY_MIB) as cluster:
        if getattr(request.cls, "LIMITS_TCP_MEMORY", False):
            cluster.tcp_memory_mib = round(cluster.memory_mib * TCP_MEMORY_SHARE)
        cluster.create()
        # All machines share the host's TCP memory. After drops for lack of it, a host's default of BBR can pace a
        # download at a few kbit/s. Debian's default is loss-based, and Reno is the one that every namespace may use.
        for sender in (cluster.lan, *cluster.members):
            run("ip", "netns", "exec", sender.name, "sysctl", "net.ipv4.tcp_congestion_control=reno")
            run("ip", "netns", "exec", sender.name, "sysctl", f"net.ipv4.tcp_rmem={DEBIAN_TCP_RMEM}")
        push_layers(cluster)
        yield cluster


@pytest.fixture(autouse=True)
def names_no_errors_of_clients(cluster):
    lines = []
    with repeated(lambda _: lines.extend(filter(None, map(Node.read_client_errors, cluster.members))), 3):
        yield
    assert not lines


def push_layers(cluster):
    cluster.layers = Containerd(cluster).push(IMAGE, layers=LAYER_COUNT, bytes=LAYER_BYTES)["layers"]


@dataclasses.dataclass
class Rollout:
    seconds: int = 0
    errors: dict = dataclasses.field(default_factory=dict)
    node_peak_mib: int = 0
    socket_peak_mib: int = 0
    tcp_refusals: int = 0
    download_mib: float = 0
    failed_probes: int = 0
    health_codes: set = dataclasses.field(default_factory=set)


def read_health_codes(node):
    return set(re.findall(r'regha_health_issues\{code="(.*)"\} [1-9]', node.http_get("/metrics")[1]))


def count_failed_probes(cluster):
    return round(sum(sum(node.metric_values("regha_probe_failures_total")) for node in cluster.members))


def watch(cluster, client_count, download):
    """`download` runs the clients, and returns the errors of their attempts."""
    before, started, result = cluster.on_all(server_mib), time.monotonic(), Rollout()
    failed_before, codes_before = count_failed_probes(cluster), set().union(*cluster.on_all(read_health_codes))
    refusals_before = sum(cluster.on_all(count_tcp_refusals))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        clients = pool.submit(download)
        while concurrent.futures.wait([clients], timeout=2).not_done:
            used = [sum(sizes.values()) for sizes in cluster.on_all(server_mib)]
            growth = sum(used) - sum(sum(sizes.values()) for sizes in before)
            result.node_peak_mib = round(max(result.node_peak_mib, *used))
            result.socket_peak_mib = max(result.socket_peak_mib, *cluster.on_all(socket_mib))
            result.download_mib = round(max(result.download_mib, growth / client_count / LAYER_COUNT), 1)
            result.health_codes.update(*cluster.on_all(read_health_codes))
    result.seconds, result.errors = round(time.monotonic() - started), clients.result()
    result.tcp_refusals = sum(cluster.on_all(count_tcp_refusals)) - refusals_before
    result.failed_probes = count_failed_probes(cluster) - failed_before
    assert list(map(set, cluster.on_all(server_mib))) == list(map(set, before)), f"a server has restarted: {result}"
    assert not any(cluster.on_all(count_memory_kills)), f"a process was killed: {result}"
    assert not OUTAGE_CODES & (result.health_codes - codes_before), str(result)
    return result


def roll_out(cluster, client_count, stall_s=STALL_S, attempts=1):
    def download():
        return Containerd(cluster).pull(IMAGE, client_count, stall=f"{stall_s}s", attempts=attempts)["errors"]

    return watch(cluster, client_count, download)


def roll_out_on_idle_connections(cluster, client_count):
    """containerd keeps no connection between two pulls, so this uses a patient client that does."""
    client, layers = cluster.client.using(timeout_s=PROGRESS_TIMEOUT_S), cluster.layers * client_count

    def read_layer(command, layer):
        with command:
            response = command.request_blob(layer)
            time.sleep(STALL_S)
            assert layer == "sha256:" + hashlib.file_digest(response, "sha256").hexdigest()

    def download():
        commands = []
        for layer in layers:
            commands.append(client.command("large"))
            commands[-1].request("HEAD", f"blobs/{layer}", 200)
        with concurrent.futures.ThreadPoolExecutor(len(layers)) as pool:
            list(pool.map(read_layer, commands, layers))
        return {}

    return watch(cluster, client_count, download)


def count_delayed_packets(cluster):
    counters = [node.shell("nft list counter inet regha_admit delayed") for node in cluster.members]
    return sum(int(re.search(r"packets (\d+)", counter)[1]) for counter in counters)


def visit(client):
    """Sends one small request, keeps the idle connection, and returns the response time."""
    started = time.monotonic()
    with contextlib.closing(client.connect()) as connection:
        connection.request("GET", "/v2/")
        response = connection.getresponse()
        assert response.status == 401 and response.read()
        seconds = time.monotonic() - started
        time.sleep(IDLE_S)
    return seconds


def check_that_idle_connections_delay_nobody(cluster):
    client, delayed_before = cluster.client, count_delayed_packets(cluster)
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


@contextlib.contextmanager
def one_node_down(cluster):
    active = cluster.active()
    lost = next(node for node in cluster.members if node is not active)
    cluster.members.remove(lost)
    lost.cut_power()
    try:
        wait_for("the loss to be noticed", lambda: "breaker-open" in read_health_codes(active), 60, 0.5)
        yield
    finally:
        lost.power_on()
        cluster.members.append(lost)
        cluster.wait_healthy()


def push_as_docker(cluster, repository, client_count):
    """One real docker pushes beside the models. It has one image for each layer."""
    with ClientMachine(find_basic_programs()) as docker, concurrent.futures.ThreadPoolExecutor() as pool:
        docker.start(cluster.lan, DOCKER_ADDRESS).start_docker()
        instructions = json.loads(cluster.members[0].shell("reghactl -j certificate ca"))["instructions"]
        docker.paste(re.match(r".*?docker login [^\n]*", instructions, re.S)[0], cluster.client.login[1])
        images = [f"$REGISTRY/{repository}:real{number}" for number in range(LAYER_COUNT)]
        for image in images:
            docker.shell(f"cd /opt; head -c {PUSHED_LAYER_BYTES} /dev/urandom >a; tar -c a | docker import - {image}")
        burst = pool.submit(DockerBurst(cluster.client, repository, client_count, LAYER_COUNT, PUSHED_LAYER_BYTES).run)
        wait_for("the burst to send data", lambda: burst.done() or max(cluster.on_all(socket_mib)) > 8, 300, 0.5)
        docker.timeout_s = DOCKER_TIMEOUT_S
        list(pool.map(docker.shell, [f"docker push {image}" for image in images]))
    errors = burst.result()
    assert len(cluster.client.tags(repository)) == client_count + len(images)
    return errors


def push_as_containerd(cluster, repository, client_count):
    """Like `ctr`, each client makes one attempt. On saturated CPUs, it can exceed containerd's timeouts."""
    options = {"layers": LAYER_COUNT, "bytes": PUSHED_LAYER_BYTES, "attempts": 1}
    result = Containerd(cluster).push_at_once(repository, client_count, **options)
    assert 0 < result["finished"] <= len(cluster.client.tags(repository)), result
    assert not any("502 Bad Gateway" in error for error in result["errors"]), result
    return result["errors"]


def time_small_pushes(cluster, errors):
    """containerd declares the length of a layer, and docker does not. Their failed attempts are added to `errors`."""
    repository, started = f"small/{time.time_ns()}", time.monotonic()
    errors += Containerd(cluster).push_at_once(repository, 1, layers=LAYER_COUNT, bytes=SMALL_LAYER_BYTES)["errors"]
    between = time.monotonic()
    errors += DockerBurst(cluster.client, repository, 1, LAYER_COUNT, SMALL_LAYER_BYTES).run()
    return round(between - started), round(time.monotonic() - between)


def push_beside_pulls(cluster, push, client_count=PUSHER_COUNT):
    """Rollouts follow each other until the pushes have finished. A pull has only one attempt."""
    repository, rollouts, small_push_seconds, small_push_errors = f"ci/{time.time_ns()}", [], [], []
    Containerd(cluster).push(PULLED_IMAGE, layers=LAYER_COUNT, bytes=PULLED_LAYER_BYTES)

    def transfer():
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pushes = pool.submit(push, cluster, repository, client_count)
            while not pushes.done():
                rollouts.append(Containerd(cluster).pull(PULLED_IMAGE, PULLER_COUNT, stall=f"{STALL_S}s"))
                small_push_seconds.append(time_small_pushes(cluster, small_push_errors))
        return pushes.result()

    result = watch(cluster, client_count, transfer)
    cluster.client.pull(repository, min(cluster.client.tags(repository)))
    figure = f"{len(rollouts) * PULLER_COUNT} pulls, and small pushes of {small_push_seconds} s, beside {result}"
    assert not small_push_errors, f"{small_push_errors}; {figure}"
    return figure


class OnePlatformUpstream(upstream.Upstream):
    def _publish(self, tag):
        index = {"schemaVersion": 2, "mediaType": upstream.INDEX, "manifests": [self._add_image(tag, "amd64")]}
        return self._add(upstream.INDEX, index)["digest"]


def pull_uncached_layers(cluster, client_count):
    """The clients are patient, because a cache answers only after it has stored a layer."""
    client, tags = cluster.client.using(timeout_s=3 * PROGRESS_TIMEOUT_S), [f"v{n}" for n in range(client_count)]
    listen = functools.partial(in_namespace, cluster.lan.name, socket.create_server)

    def get(path, headers):
        return client.using(host=f"{VIP}:{CACHE_PORT}").send("GET", path, headers=headers).body

    def download():
        with concurrent.futures.ThreadPoolExecutor(client_count) as pool:
            list(pool.map(functools.partial(origin.pull, get), tags))
        return {}

    with OnePlatformUpstream(listen, (CLIENT_ADDRESS, UPSTREAM_PORT), CACHED_LAYER_BYTES).start() as origin:
        for tag in tags:
            origin.publish(tag)
        url = f"http://{CLIENT_ADDRESS}:{UPSTREAM_PORT}"
        cluster.members[0].shell(f"reghactl cache add hub {url} --port {CACHE_PORT} --size 4G")
        cluster.wait_healthy()
        with cluster.one_serving_node():
            return watch(cluster, client_count, download)


class TestOneGib:
    MEMORY_MIB = 1024

    def test_idle_connections_delay_nobody(self, cluster):
        return check_that_idle_connections_delay_nobody(cluster)

    def test_idle_connections_all_begin_to_download(self, cluster):
        result = roll_out_on_idle_connections(cluster, 100)
        assert "lb-memory-full" in result.health_codes, result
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

    @pytest.mark.parametrize("stall_s", [STALL_S, 0], ids=["slow", "fast"])
    def test_hundred_clients_finish_at_the_first_attempt(self, cluster, stall_s):
        result = roll_out(cluster, 100, stall_s)
        assert "registry-vip-pulls-failing" not in result.health_codes, result
        assert result.download_mib <= 8, f"a download takes more than its reservation: {result}"
        return str(result)

    def test_three_hundred_clients_finish_as_kubelets(self, cluster):
        return str(roll_out(cluster, 300, attempts=KUBELET_ATTEMPTS))

    def test_two_nodes_serve_hundred_clients(self, cluster):
        with one_node_down(cluster):
            return str(roll_out(cluster, 100))

    def test_clients_of_layers_in_large_blocks_take_turns(self, cluster):
        use_large_blocks(cluster)
        push_layers(cluster)
        result = roll_out(cluster, 100, attempts=KUBELET_ATTEMPTS)
        assert "lb-memory-full" in result.health_codes, result
        return str(result)


class TestCache:
    MEMORY_MIB = 2048

    def test_hundred_clients_pull_different_uncached_layers_from_one_node(self, cluster):
        return str(pull_uncached_layers(cluster, 100))


@pytest.mark.parametrize("push", [push_as_docker, push_as_containerd], ids=["docker", "containerd"])
class TestPushes:
    MEMORY_MIB, LIMITS_TCP_MEMORY = 2048, True

    def test_three_nodes(self, cluster, push):
        return push_beside_pulls(cluster, push)

    def test_one_node_down(self, cluster, push):
        with one_node_down(cluster):
            return push_beside_pulls(cluster, push)


class TestPushesOnPort443(TestPushes):
    @pytest.fixture(scope="class", autouse=True)
    def node_proxy(self, cluster):
        use_node_proxy(cluster)
