# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the recommended cluster with a single stock Distribution on a directory. Needs root.

The single registry runs on a fourth machine with the same kind of disk, with Debian's cache and the cluster's
certificate and tokens. The two take turns, and each figure is the median of the rounds. REGHA_LAB_REGISTRY=2 selects
Distribution 2.8 for both.

By default it compares memory, rollouts and CPU times, which leave out the login. With --flush-ms, it compares the
times that a client sees.
"""

import argparse
import concurrent.futures
import contextlib
import os
import pathlib
import re
import shutil
import ssl
import statistics
import tempfile
import time

import registry
from boot import distribution
from boot.recommended import DIRECTORY, RecommendedCluster
from boot.resources import CpuMeter, server_mib
from oci import digest, image_of, make_config, make_image
from processes import run
from waiting import wait_for

MB = 1000 * 1000
CONFIG_DIRECTORY = "/etc/docker/registry"
SINGLE_STORAGE = f"""storage:
  filesystem: {{rootdirectory: {DIRECTORY}}}
  cache: {{blobdescriptor: inmemory}}
"""
LAYER_BYTES = {"small": 100_000, "medium": 6 * MB, "large": 40 * MB}
IMAGES = {tag: make_image(tag, size) for tag, size in LAYER_BYTES.items()}
SMALL_PULLS, LARGE_PULLS, STALLED_DOWNLOADS = 100, 25, 60
ROLLOUT_CLIENTS, LINK_MBIT = 100, 100
LINK_LIMIT = f"tbf rate {LINK_MBIT}mbit burst 128kb latency 50ms"
SKOPEO_LAYER_BYTES = (3 * MB, 2 * MB, 300_000, 100_000, 1000)
MANIFEST_READS, NOBODY = 20, 65534


def write_new_image(directory, layer_bytes):
    """Writes an image in skopeo's format "dir". It shares no blob with another."""
    image = image_of(make_config(os.urandom(8).hex()), *map(os.urandom, layer_bytes))
    directory.mkdir()
    (directory / "version").write_text("Directory Transport Version: 1.1\n")
    (directory / "manifest.json").write_bytes(image.manifest)
    for blob in image.blobs:
        (directory / digest(blob).removeprefix("sha256:")).write_bytes(blob)


@contextlib.contextmanager
def limited_links(nodes):
    with contextlib.ExitStack() as undo:
        for node in nodes:
            run(*f"tc -n {node.name} qdisc add dev eth0 root {LINK_LIMIT}".split())
            undo.callback(run, *f"tc -n {node.name} qdisc del dev eth0 root".split())
        yield


class Side:
    def __init__(self, nodes, client):
        self.nodes, self.client, self.meter = nodes, client, CpuMeter(nodes)
        for tag, image in IMAGES.items():
            client.push("app", tag, image)

    def pull(self, tag, count, client_count):
        with concurrent.futures.ThreadPoolExecutor(client_count) as pool:
            list(pool.map(self.client.pull, ["app"] * count, [tag] * count))

    def cpu_seconds(self, tag, count):
        _, used = self.meter.measure(lambda: self.pull(tag, count, 4))
        del used["regha-issuer"]
        print(f"  {count} {tag} pulls:", ", ".join(f"{name} {seconds:.2f} s" for name, seconds in used.most_common(3)))
        return used.total()

    def small_pull_ms(self):
        return 1000 * self.cpu_seconds("small", SMALL_PULLS) / SMALL_PULLS

    def gigabyte_s(self):
        return self.cpu_seconds("large", LARGE_PULLS) * 1e9 / (LARGE_PULLS * LAYER_BYTES["large"])

    def used_mib(self):
        return sum(sum(server_mib(node).values()) for node in self.nodes)

    def add_stalled_downloads(self, stack):
        """The clients read nothing, so the servers fill all their buffers. Returns the used memory."""
        samples = [0]

        def has_settled():
            samples.append(self.used_mib())
            return samples[-1] - samples[-2] < 1

        for _ in range(STALLED_DOWNLOADS):
            command = stack.enter_context(self.client.command("app"))
            stack.enter_context(command.begin_download(digest(IMAGES["large"].blobs[-1])))
        wait_for("the memory to settle", has_settled, 120, 2)
        return max(samples)

    def download_mib(self):
        """The first group of downloads uses up the memory that the pushes have freed."""
        with contextlib.ExitStack() as stack:
            before = self.add_stalled_downloads(stack)
            return (self.add_stalled_downloads(stack) - before) / STALLED_DOWNLOADS

    def rollout_s(self):
        with limited_links(self.nodes):
            started = time.monotonic()
            self.pull("medium", ROLLOUT_CLIENTS, ROLLOUT_CLIENTS)
            return time.monotonic() - started

    def wait_for_quiet_disks(self):
        """Garage goes on flushing after a push, which would slow down the next measurement of either side."""
        counts = []

        def is_quiet():
            counts.append([node.disk.flush_count() for node in self.nodes])
            return len(counts) > 1 and counts[-1] == counts[-2]

        wait_for("quiet disks", is_quiet, 120, 1)

    def skopeo_ms(self, is_push, layer_bytes=SKOPEO_LAYER_BYTES):
        """Each run is a new client without root, whose cache is empty. The certificate names only the VIP."""
        with tempfile.TemporaryDirectory(dir="/dev/shm") as home:
            os.chown(home, NOBODY, NOBODY)
            side, images = "src", [f"docker://{self.client.host}/skopeo:latest", f"dir:{home}/image"]
            if is_push:
                side, images = "dest", images[::-1]
                write_new_image(pathlib.Path(home, "image"), layer_bytes)
            user = f"nsenter --net=/run/netns/{self.client.network} --setuid={NOBODY} --setgid={NOBODY}".split()
            skopeo = f"env -i HOME={home} XDG_RUNTIME_DIR={home} /usr/bin/skopeo copy --preserve-digests".split()
            options = f"--{side}-tls-verify=false", f"--{side}-creds={':'.join(self.client.login)}"
            started = time.monotonic()
            run(*user, *skopeo, *options, *images, seconds=300, cwd=home, umask=0o022)
            return 1000 * (time.monotonic() - started)

    def push_ms(self):
        before = self.nodes[0].disk.flush_count()
        duration_ms = self.skopeo_ms(is_push=True)
        self.wait_for_quiet_disks()
        print(f"  {self.nodes[0].node_name} flushed {self.nodes[0].disk.flush_count() - before} times")
        return duration_ms

    def pull_ms(self):
        return self.skopeo_ms(is_push=False)

    def manifest_ms(self):
        """The mean on one connection, after the login."""
        with self.client.command("skopeo") as command:
            command.read("manifests", "latest")
            started = time.monotonic()
            for _ in range(MANIFEST_READS):
                command.read("manifests", "latest")
            return 1000 * (time.monotonic() - started) / MANIFEST_READS


def start_single_registry(cluster):
    cluster.boot("n4")
    node, member = cluster.nodes["n4"], cluster.members[0]
    shutil.copytree(member.path(CONFIG_DIRECTORY), node.path(CONFIG_DIRECTORY), dirs_exist_ok=True)
    config = node.path(f"{CONFIG_DIRECTORY}/config.yml")
    config.write_text(re.sub(r"^storage:\n(?: .*\n)*", SINGLE_STORAGE, config.read_text(), flags=re.M))
    node.shell(f"chown -R docker-registry {CONFIG_DIRECTORY} {DIRECTORY}")
    if distribution.SELECTED.version == 3:
        shutil.copy(registry.stock_program(), node.path(distribution.SELECTED.path))
    distribution.use_in_debian_unit(node)
    node.shell("systemctl start docker-registry")
    wait_for("the single registry", lambda: node.try_shell("exec 3<>/dev/tcp/127.0.0.1/5000")[0] == 0, 60, 0.2)
    tls = ssl.create_default_context(cadata=member.read("/etc/regha/ca.crt"))
    tls.check_hostname = False  # The certificate names the VIP.
    return Side([node], cluster.client.using(host=f"{node.address}:5000", tls=tls))


def set_environment(cluster, variable):
    script = f"""sed -i '/mode = /a environment = ( "{variable}" );' /etc/regha/regha.conf; reghactl apply"""
    cluster.members[0].shell(script)
    cluster.wait_healthy()


def compare(sides, title, measure, round_count):
    rounds = [[measure(side) for side in sides] for _ in range(round_count)]
    ours, theirs = map(statistics.median, zip(*rounds, strict=True))
    ratios = ", ".join(f"{first / second:.2f}" for first, second in rounds)
    print(f"{title}: cluster {ours:.2f}, single {theirs:.2f}, ratio {ours / theirs:.2f} ({ratios})", flush=True)


def compare_resources(sides, round_count):
    compare(sides, "MiB per download", Side.download_mib, 1)  # Later rounds would reuse freed memory.
    compare(sides, "CPU ms per small pull", Side.small_pull_ms, round_count)
    compare(sides, "CPU s per pulled GB", Side.gigabyte_s, round_count)
    compare(sides, f"seconds of a rollout at {LINK_MBIT} Mbit/s", Side.rollout_s, round_count)


def count_failed_probes(nodes):
    return sum(sum(node.metric_values("regha_probe_failures_total")) for node in nodes)


def compare_times(sides, flush_ms, round_count):
    members = sides[0].nodes
    for side in sides:
        for node in side.nodes:
            node.disk.delay_flushes(flush_ms)
        side.wait_for_quiet_disks()
    failed_before = count_failed_probes(members)
    for title, measure in (("push", Side.push_ms), ("pull", Side.pull_ms), ("manifest", Side.manifest_ms)):
        compare(sides, f"flushes of {flush_ms:g} ms, ms per {title}", measure, round_count)
    print(f"flushes of {flush_ms:g} ms, failed probes: {count_failed_probes(members) - failed_before:.0f}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--gogc", type=int, help="set this variable for the cluster's registries")
    parser.add_argument("--flush-ms", type=float, nargs="+", default=[], help="add each of these to every flush")
    options = parser.parse_args()
    with RecommendedCluster() as cluster:
        cluster.can_delay_flushes = bool(options.flush_ms)
        cluster.create()
        if options.gogc:
            set_environment(cluster, f"GOGC={options.gogc}")
        sides = Side(cluster.members, cluster.client), start_single_registry(cluster)
        for flush_ms in options.flush_ms:
            compare_times(sides, flush_ms, options.rounds)
        if not options.flush_ms:
            compare_resources(sides, options.rounds)


if __name__ == "__main__":
    main()
