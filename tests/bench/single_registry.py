# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the recommended cluster with a single Distribution on a directory. Needs root.

The single registry runs on a fourth machine, with Debian's cache and the cluster's certificate and tokens. The CPU
times leave out the login, which is the same for both. The two take turns, and each figure is the median of the rounds.
"""

import argparse
import concurrent.futures
import contextlib
import pathlib
import re
import shutil
import ssl
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "boot"))
from machine import run, wait_for
from recommended import RecommendedCluster
from registry_client import Command, digest, make_image
from resources import CpuMeter, server_mib

MB = 1000 * 1000
CONFIG_DIRECTORY = "/etc/docker/registry"
SINGLE_STORAGE = """storage:
  filesystem: {rootdirectory: /var/lib/docker-registry}
  cache: {blobdescriptor: inmemory}
"""
LAYER_BYTES = {"small": 100_000, "medium": 6 * MB, "large": 40 * MB}
IMAGES = {tag: make_image(tag, size) for tag, size in LAYER_BYTES.items()}
SMALL_PULLS, LARGE_PULLS, STALLED_DOWNLOADS = 100, 25, 60
ROLLOUT_CLIENTS, LINK_MBIT = 100, 100
LINK_LIMIT = f"tbf rate {LINK_MBIT}mbit burst 128kb latency 50ms"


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
            command = stack.enter_context(contextlib.closing(Command(self.client, "app")))
            stack.enter_context(command.begin_download(digest(IMAGES["large"].blobs[-1])))
        wait_for("the memory to settle", has_settled, 120, 2)
        return max(samples)

    def download_mib(self):
        """The first group of downloads uses up the memory that the pushes have freed."""
        with contextlib.ExitStack() as stack:
            before = self.add_stalled_downloads(stack)
            return (self.add_stalled_downloads(stack) - before) / STALLED_DOWNLOADS

    def rollout_s(self):
        with contextlib.ExitStack() as undo:
            for node in self.nodes:
                run(*f"tc -n {node.name} qdisc add dev eth0 root {LINK_LIMIT}".split())
                undo.callback(run, *f"tc -n {node.name} qdisc del dev eth0 root".split())
            started = time.monotonic()
            self.pull("medium", ROLLOUT_CLIENTS, ROLLOUT_CLIENTS)
            return time.monotonic() - started


def start_single_registry(cluster):
    cluster.boot("n4")
    node, member = cluster.nodes["n4"], cluster.members[0]
    shutil.copytree(member.path(CONFIG_DIRECTORY), node.path(CONFIG_DIRECTORY), dirs_exist_ok=True)
    config = node.path(f"{CONFIG_DIRECTORY}/config.yml")
    config.write_text(re.sub(r"^storage:\n(?: .*\n)*", SINGLE_STORAGE, config.read_text(), flags=re.M))
    node.shell(f"chown -R docker-registry {CONFIG_DIRECTORY}")
    node.shell("systemctl unmask docker-registry; systemctl start docker-registry")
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


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--gogc", type=int, help="set this variable for the cluster's registries")
    options = parser.parse_args()
    round_count = options.rounds
    with RecommendedCluster() as cluster:
        cluster.create()
        if options.gogc:
            set_environment(cluster, f"GOGC={options.gogc}")
        sides = Side(cluster.members, cluster.client), start_single_registry(cluster)
        compare(sides, "MiB per download", Side.download_mib, 1)  # Later rounds would reuse freed memory.
        compare(sides, "CPU ms per small pull", Side.small_pull_ms, round_count)
        compare(sides, "CPU s per pulled GB", Side.gigabyte_s, round_count)
        compare(sides, f"seconds of a rollout at {LINK_MBIT} Mbit/s", Side.rollout_s, round_count)


if __name__ == "__main__":
    main()
