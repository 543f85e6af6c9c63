#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs a regha cluster in network namespaces, injects faults, and prints what the clients see."""
import argparse
import contextlib
import functools
import shutil
import signal
import sys
import time

import engines
import garage
import golang
import kernel
import minio
import playground
from cluster import REGISTRY
from lab import VIP
from progress import Progress
from pullers import Everywhere
from scenario import require
from shared_directory import DirectoryCluster
from sharing import states
from base_machine import ENVIRONMENT
from waiting import LabError, wait_for

MB = 1_000_000
LAYER_BYTES = 50 * MB  # takes 4 s at the rate of the nodes' links
STORES = {"minio": Everywhere, "garage": garage.GarageCluster, "folder": DirectoryCluster}


def installed_stores():
    """The stores that need no download or build, in the order of preference."""
    if shutil.which("minio") or golang.cached("minio"):
        yield "minio"
    yield "folder"


class Demo:
    def __init__(self, cluster, started):
        self.cluster, self.started, self.results = cluster, started, []
        self.activity = "starting regha and pushing two images"

    def log(self, text):
        print(f"[{time.monotonic() - self.started:5.1f} s] {text}", flush=True)

    def reghactl(self, node, *words):
        self.log(f"{node.name}# reghactl {' '.join(words)}")
        for line in node.ctl(*words, seconds=120).stdout.splitlines():
            print(f"          {line}")

    def wait_until_all_serve(self):
        serving = {node.name: {"serves"} for node in self.cluster.nodes}
        for node in self.cluster.nodes:
            wait_for(f"all nodes to serve, as seen by {node.name}", lambda node=node: states(node) == serving, 120, 0.2)

    def start(self):
        cluster = self.cluster
        self.log(f"{len(cluster.nodes)} nodes share {cluster.minio.name}; starting regha on each")
        cluster.start_and_wait()
        self.wait_until_all_serve()
        self.small, self.large = cluster.make_images({"small": [3_000], "large": [LAYER_BYTES]})
        for image in (self.small, self.large):
            cluster.push(image)
            self.log(f"skopeo pushed {REGISTRY}/lab/{image.name}")
        self.containerd = engines.start_containerd(cluster)
        self.reghactl(cluster.primary(), "show", "cluster")

    def begin(self, title):
        print(f"\n== {title}", flush=True)
        self.title, self.activity = title, "waiting for the client"

    def end(self, result):
        self.log(result)
        self.results.append((self.title, result))

    def start_reader(self):
        reader = self.cluster.meter_manifest(self.small, every_ms=100)
        reader.wait_good(0, 30, count=3)
        return reader

    def restore_power(self, node):
        self.activity = f"waiting for {node.name} to serve again"
        self.cluster.revive(node)
        self.wait_until_all_serve()
        self.log(f"{node.name} has power again and serves")

    def pull_halfway(self, sender):
        """Returns a running pull, or None if another node has served it, as happens after a late heartbeat."""
        client = self.containerd
        client.forget()
        client.aim_at(sender)
        pull = client.pull(self.large)
        wait_for("half of the layer", lambda: pull.poll() is not None or client.bytes_from(sender) > LAYER_BYTES // 2, 60)
        return pull if pull.poll() is None else None

    def power_off_during_pull(self):
        self.begin("The node that sends a pull loses power")
        cluster, client = self.cluster, self.containerd
        sender = next(node for node in cluster.nodes if node is not cluster.primary())
        for node in cluster.nodes:
            node.run(*"tc qdisc replace dev eth0 root tbf rate 100mbit burst 128kb latency 50ms".split())
        self.log(f"containerd pulls an image of {LAYER_BYTES // MB} MB from {VIP}")
        pull = wait_for(f"a pull from {sender.name}", lambda: self.pull_halfway(sender), 120)
        received = client.bytes_from(sender)
        fault_ns = sender.power_off()
        self.log(f"{sender.name} had sent {received // MB} MB and is now powered off, with its registry and storage")
        require(pull.wait(120) == 0, f"the pull failed: {client.log.read_text()[-300:]}")
        self.end(f"containerd resumed on another node and finished {(kernel.now_ns() - fault_ns) / 1e9:.1f} s later")
        self.reghactl(cluster.primary(), "show", "cluster")
        self.restore_power(sender)

    def power_off_active_node(self):
        self.begin("The Active node loses power")
        cluster, active = self.cluster, self.cluster.primary()
        pings = cluster.meter_address()
        fault_ns = active.power_off()
        self.log(f"{active.name} had the VIP and is now powered off")
        successor = cluster.wait_primary(30, other_than=active)
        pings.wait_good(kernel.now_ns(), 30, count=5)
        outage_ms = pings.outage(fault_ns).gap_ms
        pings.stop()
        cluster.pull(self.large)
        self.log("skopeo pulled the image and verified every digest")
        self.end(f"{successor.name} took over the VIP after {outage_ms:.0f} ms")
        self.restore_power(active)

    def planned_maintenance(self):
        self.begin("The Active node goes into maintenance")
        active, reader = self.cluster.primary(), self.start_reader()
        self.reghactl(active, "drain")
        self.reghactl(active, "ready")
        reader.wait_good(kernel.now_ns(), 30, count=5)
        reader.stop()
        self.end(f"{len(reader.failures(0))} of {len(reader.records())} requests failed")

    def print_summary(self):
        width = max(len(title) for title, _ in self.results)
        print("\n== Summary")
        for title, result in self.results:
            print(f"{title.ljust(width)}  {result}")

    def power_on(self, node):
        """Unlike restore_power(), this does not wait for the storage, because other nodes may be off."""
        self.cluster.forget_link(node)
        node.power_on()
        self.cluster.minio.start(node)
        self.cluster.start([node])

    def keep(self):
        def enter(machine):
            return machine.enter("env", "-i", *map("=".join, ENVIRONMENT.items()))

        nodes = {node.name: playground.Controls(functools.partial(enter, node), node.power_off,
                                                functools.partial(self.power_on, node)) for node in self.cluster.nodes}
        example = f"skopeo inspect --tls-verify=false docker://{REGISTRY}/lab/{self.large.name}"
        playground.keep(nodes, enter(self.cluster.client), example)


def main():
    parser = argparse.ArgumentParser(prog="tests/demo", description=__doc__)
    parser.add_argument("--store", choices=STORES, default=next(installed_stores()),
                        help="default: MinIO if installed, otherwise a shared directory")
    parser.add_argument("--keep", action="store_true")
    options, started = parser.parse_args(), time.monotonic()
    signal.signal(signal.SIGINT, signal.default_int_handler)
    with contextlib.ExitStack() as stack:
        with Progress(lambda: f"preparing the store ({options.store})"):
            if options.store == "minio" and not minio.find():
                raise LabError("MinIO is not in PATH, and could not be built; try --store folder")
            cluster = stack.enter_context(STORES[options.store]())
        demo = Demo(cluster, started)
        with Progress(lambda: demo.activity):
            demo.start()
            demo.power_off_during_pull()
            demo.power_off_active_node()
            demo.planned_maintenance()
            demo.print_summary()
        if options.keep:
            demo.keep()
    print("\nAll namespaces and processes have been removed.")


if __name__ == "__main__":
    try:
        main()
    except LabError as error:
        sys.exit(f"demo: {error}")
    except KeyboardInterrupt:
        sys.exit("demo: interrupted; all namespaces and processes have been removed")
