# SPDX-License-Identifier: GPL-2.0-or-later
"""Boots a cluster with setup's defaults on this machine, injects faults, and prints what the clients see."""

import argparse
import concurrent.futures
import pathlib
import re
import signal
import sys
import tempfile
import textwrap
import time

import playground
import real_clients
from boot.client_machine import DOCKERD, ClientMachine, printed_commands
from boot.minio_cluster import MinioCluster
from boot.recommended import VIP, RecommendedCluster
from boot.takeover import time_power_off
from processes import run
from progress import Progress
from waiting import LabError, wait_for

MB = 1000 * 1000
LAYER_MB, LINK_LIMIT = 50, "tbf rate 40mbit burst 128kb latency 50ms"
IMAGE = f"{VIP}:5000/demo"
# By the name of the storage server's process: the cluster, and the first heading.
STORES = {
    "minio": (MinioCluster, "Four machines with a distributed MinIO get regha, TLS and a login"),
    "garage": (RecommendedCluster, "Three machines get regha, Garage, TLS and a login"),
}


def sent_bytes(node):
    return int(run("ip", "netns", "exec", node.name, "cat", "/sys/class/net/eth0/statistics/tx_bytes"))


def gets_clients(node):
    return any(row["node"] == node.node_name and row["state"] == "serves" for row in node.show_json("shares"))


class Demo:
    def __init__(self, cluster, store):
        self.cluster, self.store, self.started = cluster, store, time.monotonic()
        self.activity = "booting the machines and running setup"

    def log(self, text):
        print(f"[{time.monotonic() - self.started:5.1f} s] {text}", flush=True)

    def reghactl(self, node, arguments):
        self.log(f"{node.node_name}# reghactl {arguments}")
        print(textwrap.indent(node.shell(f"reghactl {arguments}"), " " * 10), end="", flush=True)

    def other_than(self, node):
        return next(member for member in self.cluster.members if member is not node)

    def set_up(self):
        print(f"\n== {STORES[self.store][1]}")
        self.log(f"n1# {self.cluster.setup_command()}")
        first = self.cluster.create().members[0]
        self.reghactl(first, "show cluster")
        self.activity = "starting docker and pushing an image"
        self.client = ClientMachine(real_clients.search_path("docker"))
        self.cluster.enter_context(self.client).start(self.cluster.lan, "10.0.0.201")
        self.client.start_daemon(DOCKERD, "docker version")
        self.client.paste(printed_commands(first), self.cluster.client.login[1])
        self.log("another machine has pasted the client commands that setup prints")
        self.client.shell(f"cd /opt; head -c {LAYER_MB}MB /dev/urandom >data; tar -c data | docker import - {IMAGE}")
        self.client.shell(f"docker push {IMAGE}; docker rmi {IMAGE}")
        self.log(f"docker has pushed {IMAGE}, {LAYER_MB} MB")
        self.cluster.push("small", "1")

    def restore_power(self, node):
        self.activity = f"booting {node.node_name}"
        node.power_on()
        self.activity = f"waiting for the storage of {node.node_name} to catch up"
        self.cluster.wait_healthy()
        self.log(f"{node.node_name} has power again, and its storage has caught up")

    def power_off_during_pull(self):
        """Returns the lost node, which stays off. Any node can get the pull, so the VIP first moves to that one."""
        print("\n== The Active node loses power while it sends an image")
        self.activity = "docker is pulling"
        before = {node: sent_bytes(node) for node in self.cluster.members}
        for node in before:
            run(*f"tc -n {node.name} qdisc add dev eth0 root {LINK_LIMIT}".split())

        def sent_share(node):
            return (sent_bytes(node) - before[node]) / (LAYER_MB * MB)

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            pull = pool.submit(self.client.shell, f"docker pull {IMAGE}")
            wait_for("the download", lambda: max(map(sent_share, before)) > 0.1, 120, 0.1)
            sender = max(before, key=sent_share)
            for node in before.keys() - {sender}:
                run(*f"tc -n {node.name} qdisc del dev eth0 root".split())
            if not sender.has_vip():
                self.reghactl(sender, f"switchover to {sender.node_name}")
            wait_for("half of the layer", lambda: sent_share(sender) > 0.5, 120, 0.1)
            self.log(f"{sender.node_name} has sent {sent_share(sender):.0%} of the image, and loses power")
            seconds = time_power_off(sender, self.cluster.client, "small", "1")
            self.log(f"{seconds:.2f} s later, another client had logged in and read a manifest")
            pull.result()
        self.log("docker has finished the pull")
        self.reghactl(self.other_than(sender), "show cluster")
        return sender

    def hang_storage_server(self):
        print("\n== The Active node's storage server hangs")
        active = self.cluster.active()
        self.activity = "waiting for the nodes to notice"
        active.shell(f"pkill -STOP -x {self.store}")
        started = time.monotonic()
        self.log(f"{self.store} on {active.node_name} still accepts connections, but no longer answers")
        wait_for("the other nodes to take its clients", lambda: not gets_clients(active), 120, 0.1)
        self.log(f"{time.monotonic() - started:.1f} s later, the other nodes had all clients")
        self.activity = "docker is pulling"
        self.client.shell(f"docker pull {IMAGE}; docker rmi {IMAGE}")
        self.log("docker has pulled the image")
        self.reghactl(self.cluster.active(), "show cluster")
        self.activity = f"waiting for {active.node_name} to serve again"
        active.shell(f"pkill -CONT -x {self.store}")
        self.cluster.wait_healthy()
        self.log(f"{self.store} on {active.node_name} answers again, and all nodes are well")

    def save_status_page(self, path):
        url = f"http://{self.cluster.active().address}:9651/"
        fetch = ("ip", "netns", "exec", self.cluster.lan.name, "curl", "--silent", "--noproxy", "*", url)
        wait_for("the page to count the push", lambda: re.search(r"Pushes</dt><dd[^>]*>[1-9]", run(*fetch)))
        options = "--headless --no-sandbox --no-proxy-server --disable-background-networking --disable-component-update"
        with tempfile.TemporaryDirectory() as profile:
            browser = f"ip netns exec {self.cluster.lan.name} chromium {options} --user-data-dir={profile}"
            run(*browser.split(), "--hide-scrollbars", "--window-size=1100,760", f"--screenshot={path}", url)
        self.log(f"{path} shows the status page")

    def keep(self):
        nodes = {
            node.node_name: playground.Controls(node.enter, node.cut_power, node.power_on)
            for node in self.cluster.members
        }
        variables = map("=".join, self.client.environment.items())
        client = self.client.enter("env", "-i", *(each for each in variables if not each.startswith("PASSWORD=")))
        playground.keep(nodes, client, f"docker rmi {IMAGE}; docker pull {IMAGE}")


def main():
    parser = argparse.ArgumentParser(prog="tests/demo", description=__doc__)
    parser.add_argument("--keep", action="store_true")
    parser.add_argument("--picture", type=pathlib.Path)
    parser.add_argument("--store", choices=STORES, default="minio")
    options = parser.parse_args()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    with STORES[options.store][0]() as cluster:
        demo = Demo(cluster, options.store)
        with Progress(lambda: demo.activity):
            demo.set_up()
            if options.picture:
                demo.save_status_page(options.picture.resolve())
            demo.hang_storage_server()
            lost_node = demo.power_off_during_pull()
            if options.keep:
                demo.restore_power(lost_node)
        if options.keep:
            demo.keep()
    print("\nAll machines have been removed.")


if __name__ == "__main__":
    try:
        main()
    except LabError as error:
        sys.exit(f"demo: {error}")
    except KeyboardInterrupt:
        sys.exit("demo: interrupted; all machines have been removed")
