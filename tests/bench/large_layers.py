# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares large transfers on the recommended cluster with a single Distribution on a directory. Needs root and Go.

Steps:
  image   skopeo pushes and pulls 300 MB in ten layers.
  layer   containerd's client pushes and pulls one layer. Another client reads it without hashing, and in ranges.
  chunks  A client pushes in small and in large chunks.
  heads   Ten clients ask for a manifest, directly and through nginx.
  life    Only on the cluster: one layer is pushed, pulled, backed up and collected.
  commit  Only on the cluster: layers with the number of blocks of 2 and 20 GB are pushed and collected.

The disks are in memory, and take up to four times the layer's size. The backup is in $TMPDIR.
"""

import argparse
import concurrent.futures
import contextlib
import os
import re
import shutil
import tempfile
import threading
import time

import engines
from bench.single_registry import CONFIG_DIRECTORY, MB, Side, compare, count_failed_probes, start_single_registry
from boot.containerd import Containerd
from boot.recommended import VIP, RecommendedCluster
from boot.storage_steps import garage_metric
from oci import digest
from waiting import wait_for

MIB = 1 << 20
IMAGE_LAYER_BYTES = [int(megabytes * MB) for megabytes in (120, 70, 50, 30, 18, 8, 3, 0.9, 0.1, 0.001)]
RANGE_COUNT, RANGE_BYTES = 200, 4096
HEAD_CLIENTS, HEADS_PER_CLIENT = 10, 50
BLOCK_DIVISOR = 64


def seconds_of(work):
    started = time.monotonic()
    work()
    return time.monotonic() - started


def delay_flushes(nodes, milliseconds):
    for node in nodes:
        node.disk.delay_flushes(milliseconds)


def wait_for_garage(nodes):
    """Garage updates its Merkle trees and deletes references after it has answered."""

    def is_idle(node):
        lengths = [garage_metric(node, f"table_{queue}_queue_length") for queue in ("merkle_updater_todo", "insert")]
        assert None not in lengths, "Garage reports no queues"
        return not any(lengths)

    wait_for("Garage's queues", lambda: all(map(is_idle, nodes)), 1200, 1)


@contextlib.contextmanager
def bystander(side):
    """Another client logs in and asks for a manifest, twice a second."""
    done = threading.Event()

    def ask():
        times = []
        while not times or not done.wait(0.5):
            times.append(seconds_of(lambda: side.client.resolve("app", "small")))
        return times

    with concurrent.futures.ThreadPoolExecutor() as pool:
        times = pool.submit(ask)
        try:
            yield
        finally:
            done.set()
    print(f"  slowest of {len(times.result())} manifests meanwhile: {max(times.result()):.2f} s")


def upload(command, data, chunk_bytes):
    """Sends the data with PATCH, as docker does. Returns the location for the final PUT."""
    location = command.start_upload()
    for offset in range(0, len(data), chunk_bytes):
        location = command.patch(location, data[offset : offset + chunk_bytes])
    return location


def push_in_chunks(side, size, chunk_bytes):
    data = os.urandom(size)
    with side.client.command("chunks") as command:
        seconds = seconds_of(lambda: command.finish_upload(upload(command, data, chunk_bytes), digest(data)))
        command.read("blobs", digest(data))
    return seconds


def ask_for_manifests(client):
    def ask(command, count=HEADS_PER_CLIENT):
        for _ in range(count):
            command.request("HEAD", "manifests/small", 200)

    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(HEAD_CLIENTS) as pool:
        commands = [stack.enter_context(client.command("app")) for _ in range(HEAD_CLIENTS)]
        list(pool.map(lambda command: ask(command, 1), commands))
        return seconds_of(lambda: list(pool.map(ask, commands)))


class Benchmark:
    def __init__(self, cluster, options):
        self.cluster, self.options, self.first = cluster, options, cluster.members[0]
        self.ours = Side(cluster.members, cluster.client)
        self.sides = self.ours, start_single_registry(cluster)
        self.layer_bytes, self.layers = options.layer_mb * MB, {}

    def account(self, side, size, transfer):
        """Returns the result of `transfer`. The printed costs include the work that follows it."""
        results, disk = [], side.nodes[0].disk
        flushes_before = disk.flush_count()

        def work():
            results.append(transfer(side))
            if side is self.ours:
                wait_for_garage(side.nodes)

        _, used = side.meter.measure(work)
        programs = ", ".join(f"{name} {seconds * 1e9 / size:.1f}" for name, seconds in used.most_common(3))
        flushes = (disk.flush_count() - flushes_before) * MIB / size
        print(f"  CPU s per GB: {used.total() * 1e9 / size:.1f} ({programs}); flushes per MiB: {flushes:.1f}")
        return results[0]

    def compare_transfer(self, title, size, transfer):
        compare(self.sides, title, lambda side: self.account(side, size, transfer), self.options.rounds)

    def push_layer(self, side):
        with bystander(side):
            result = Containerd(self.cluster, side.client).push("model:v1", bytes=self.layer_bytes)
            if side is self.ours:
                wait_for_garage(side.nodes)
        print(f"  from the last byte to the answer: {result['commit_seconds']:.2f} s")
        self.layers[side] = result["layers"][0]
        return result["seconds"]

    def pull_layer(self, side):
        return Containerd(self.cluster, side.client).pull("model:v1")["seconds"]

    def read_layer(self, side):
        with side.client.command("model") as command:
            started, response = time.monotonic(), command.begin_download(self.layers[side])
            assert sum(map(len, iter(lambda: response.read(MIB), b""))) == self.layer_bytes
            return time.monotonic() - started

    def read_ranges(self, side):
        starts = [self.layer_bytes // RANGE_COUNT * number for number in range(RANGE_COUNT)]
        with side.client.command("model") as command:
            return seconds_of(lambda: command.read_ranges(self.layers[side], starts, RANGE_BYTES))

    def collect_layer(self, layer):
        def is_collected():
            self.first.shell("reghactl gc")
            with self.cluster.client.command("model") as command:
                return not command.has_blob(layer)

        with bystander(self.ours):
            print(f"gc: {seconds_of(lambda: wait_for('the collection', is_collected, 600, 2)):.0f} s")
            wait_for_garage(self.cluster.members)
        print(" ", re.search(r"Size:.*", self.first.shell("garage bucket info registry"))[0])

    def step_image(self):
        size = sum(IMAGE_LAYER_BYTES)
        self.compare_transfer("ms to push 300 MB", size, lambda side: side.skopeo_ms(True, IMAGE_LAYER_BYTES))
        self.compare_transfer("ms to pull 300 MB", size, Side.pull_ms)

    def step_layer(self):
        self.compare_transfer("s to push the layer", self.layer_bytes, self.push_layer)
        self.compare_transfer("s to read it without hashing", self.layer_bytes, self.read_layer)
        self.compare_transfer("s to pull it", self.layer_bytes, self.pull_layer)
        compare(self.sides, f"s for {RANGE_COUNT} ranges", self.read_ranges, 3)

    def step_chunks(self):
        for size, chunk in (30, 1), (90, 1), (90, 10):
            title = f"s to push {size} MiB in chunks of {chunk} MiB"
            compare(self.sides, title, lambda side: push_in_chunks(side, size * MIB, chunk * MIB), self.options.rounds)

    def step_heads(self):
        engines.unpack("nginx", "nginx")
        for node in self.cluster.members:
            shutil.copy(f"{engines.UNPACKED}/usr/sbin/nginx", node.path("/usr/sbin"))
            node.shell("systemctl enable --now regha-proxy")
        self.first.shell("reghactl user enable-roles --node-proxy")
        self.cluster.wait_healthy()
        self.failed_before = count_failed_probes(self.cluster.members)
        # This costs as much as the X25519 of Go's clients. Some hosts prefer P-384, which is several times slower.
        self.cluster.client.tls.set_ecdh_curve("prime256v1")
        for port in 5000, 443:
            clients = self.cluster.client.using(host=f"{VIP}:{port}"), self.sides[1].client
            compare(clients, f"s for {HEAD_CLIENTS * HEADS_PER_CLIENT} HEADs on port {port}", ask_for_manifests, 5)

    def step_life(self):
        print(f"push: {self.account(self.ours, self.layer_bytes, self.push_layer):.0f} s")
        print(f"pull: {self.account(self.ours, self.layer_bytes, self.pull_layer):.0f} s")
        seconds = seconds_of(lambda: self.first.shell("reghactl backup init /srv/backup; reghactl backup"))
        print(f"backup: {seconds:.0f} s", self.first.shell("reghactl backup check"), sep="\n")
        self.cluster.client.delete("model", self.cluster.client.resolve("model", "v1"))
        self.collect_layer(self.layers[self.ours])

    def step_commit(self):
        config = self.first.path(f"{CONFIG_DIRECTORY}/config.yml")
        sizes = r"(multipartcopy\w+size: )(\d+)"
        config.write_text(re.sub(sizes, lambda key: f"{key[1]}{int(key[2]) // BLOCK_DIVISOR}", config.read_text()))
        self.first.shell("reghactl apply")
        edit = f"sed -i 's/^block_size.*/block_size = {MIB // BLOCK_DIVISOR}/' /etc/garage.toml"
        self.cluster.on_all(lambda node: node.shell(f"{edit}; systemctl restart garage"))
        self.cluster.wait_healthy()
        self.failed_before = count_failed_probes(self.cluster.members)
        for gigabytes, flush_ms in (2, 8), (20, 1):
            delay_flushes(self.cluster.members, 0)
            data = os.urandom(gigabytes * 1000 * MB // BLOCK_DIVISOR)
            with self.cluster.client.using(timeout_s=900).command("model") as command:
                location, layer = upload(command, data, len(data)), digest(data)
                delay_flushes(self.cluster.members, flush_ms)
                with bystander(self.ours):
                    seconds = seconds_of(lambda: command.finish_upload(location, layer))
                    print(f"final PUT for the blocks of {gigabytes} GB, with flushes of {flush_ms} ms: {seconds:.1f} s")
                    wait_for_garage(self.cluster.members)
            self.collect_layer(layer)

    def run(self, step):
        delay_flushes(self.cluster.nodes.values(), self.options.flush_ms)
        self.failed_before = count_failed_probes(self.cluster.members)
        getattr(self, f"step_{step}")()
        print(f"{step}: {count_failed_probes(self.cluster.members) - self.failed_before:.0f} failed probes", flush=True)


@contextlib.contextmanager
def open_benchmark(options):
    with RecommendedCluster() as cluster:
        backup = cluster.enter_context(tempfile.TemporaryDirectory())
        cluster.nspawn_options, cluster.can_delay_flushes = [f"--bind={backup}:/srv/backup"], True
        cluster.create()
        cluster.configure_gc('grace = "10s"; settle = "3s"; untagged = "1s";')
        cluster.wait_healthy()
        yield Benchmark(cluster, options)


def main():
    steps = ("image", "layer", "chunks", "life", "commit", "heads")  # The last two change the cluster.
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("steps", nargs="+", choices=steps)
    parser.add_argument("--layer-mb", type=int, default=2000)
    parser.add_argument("--flush-ms", type=float, default=1)
    parser.add_argument("--rounds", type=int, default=1)
    options = parser.parse_args()
    with open_benchmark(options) as benchmark:
        for step in sorted(options.steps, key=steps.index):
            benchmark.run(step)


if __name__ == "__main__":
    main()
