# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures how the join of a fourth node delays a pushing and a pulling client, and what uses the machines. Needs root.

Each row covers one interval: the pulls and pushes that ended in it, the flushes of each node's storage disk, the
seconds in calls of Garage's admin API, and the CPU seconds of the busiest programs. On a machine's disk, only Garage
and the monitor's test flush. A program that has ended counts for its parent.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import http.client
import os
import re
import statistics
import threading
import time

import garage
from boot.recommended import ADDRESSES, RecommendedCluster
from boot.resources import cpu_seconds
from boot.traffic import in_namespace
from oci import make_image

INTERVAL_S, BASELINE_S, PAUSE_S = 5, 20, 0.3


def read_admin_seconds(node):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", garage.ADMIN_PORT, timeout=60)) as connection:
        try:
            in_namespace(node.name, connection.request, "GET", "/metrics")
        except ConnectionRefusedError:
            return {}
        text = connection.getresponse().read().decode()
    series = re.findall(r'api_admin_request_duration_sum\{api_endpoint="/v2/(\w+)"\} (\S+)', text)
    assert series or "/v2/" not in text, "Garage has renamed the metric"
    return {f"{node.node_name} {name}": float(seconds) for name, seconds in series}


def format_largest(seconds_by_name, count):
    return ", ".join(f"{name} {seconds:.1f}" for name, seconds in seconds_by_name.most_common(count))


class Meter:
    def __init__(self, cluster):
        self.cluster, self.is_done = cluster, threading.Event()
        self.durations = {"pull": [], "push": []}

    def run_client(self, kind):
        while not self.is_done.wait(PAUSE_S):
            started, tag = time.monotonic(), os.urandom(8).hex()
            if kind == "pull":
                self.cluster.client.pull("stored", "0")
            else:
                self.cluster.client.push("new", tag, make_image(tag))
            self.durations[kind].append(time.monotonic() - started)

    def sample(self):
        nodes = self.cluster.nodes
        counts = collections.Counter({name: node.disk.flush_count() for name, node in nodes.items()})
        counts.update({kind: len(times) for kind, times in self.durations.items()})
        counts.update(seconds=time.monotonic())
        calls = collections.Counter()
        for node in nodes.values():
            calls.update(read_admin_seconds(node))
        return counts, cpu_seconds(nodes.values()), calls

    def print_row(self, title, before, after):
        counts, cpu, calls = (new - old for old, new in zip(before, after, strict=True))
        row = f"{title:>8} {counts['seconds']:4.0f} s"
        for kind, durations in self.durations.items():
            times = durations[before[0][kind] : after[0][kind]] or [float("nan")]
            row += f" | {kind} median {statistics.median(times):.3f} max {max(times):.3f}"
        flushes = " ".join(str(counts[name]) for name in self.cluster.nodes)
        row += f" | flushes {flushes} | calls {calls.total():.1f} ({format_largest(calls, 2)})"
        print(f"{row} | {format_largest(cpu, 5)}", flush=True)

    def watch(self, title, job):
        first = previous = self.sample()
        while not job.done():
            concurrent.futures.wait([job], INTERVAL_S)
            current = self.sample()
            self.print_row("", previous, current)
            previous = current
        self.print_row(title, first, previous)
        return job.result()


def measure(cluster):
    meter = Meter(cluster)
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        clients = [pool.submit(meter.run_client, kind) for kind in meter.durations]
        try:
            meter.watch("before", pool.submit(time.sleep, BASELINE_S))
            command = f"reghactl node add n4 {ADDRESSES['n4']}"
            output = meter.watch("node add", pool.submit(cluster.members[0].shell, command))
            meter.watch("join", pool.submit(cluster.paste_join_line, output, "n4"))
            meter.watch("catch-up", pool.submit(cluster.wait_healthy))
        finally:
            meter.is_done.set()
    for client in clients:
        client.result()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--images", type=int, default=150)
    parser.add_argument("--flush-ms", type=float, default=1)
    parser.add_argument("--journals", action="store_true", help="print the end of each node's journal")
    options = parser.parse_args()
    with RecommendedCluster() as cluster:
        cluster.can_delay_flushes = True
        cluster.create().boot("n4")
        cluster.on_all(lambda tag: cluster.client.push("stored", tag, make_image(tag)), range(options.images))
        for node in cluster.nodes.values():
            node.disk.delay_flushes(options.flush_ms)
        if options.journals:
            cluster.callback(cluster.print_journals)
        measure(cluster)


if __name__ == "__main__":
    main()
