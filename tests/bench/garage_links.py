# SPDX-License-Identifier: GPL-2.0-or-later
"""Throughput of three Garage nodes beside HAProxy: garage_links.py [--mbit RATE] [--repeat N]. Needs root.

48 pulls by skopeo run at once while each node's link is limited. The figures have no pass mark.
"""
import argparse
import os
import pathlib
import shutil
import statistics
import sys
import time

import garage
import images
import store_faults
from lab import VIP

PULLS, LAYERS = 48, [2_500_000, 2_000_000, 1_500_000, 1_000_000]
HAPROXY_PORT = 5001


def sent_bytes(cluster):
    return sum(int(pathlib.Path(f"/proc/{node.pid}/net/dev").read_text().partition("eth0:")[2].split()[8])
               for node in cluster.nodes)


def cpu_seconds(pid):
    """The CPU time of a process and all its descendants, including those that have exited."""
    try:
        ticks = sum(map(int, pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]))
        children = [child for path in pathlib.Path(f"/proc/{pid}/task").glob("*/children") for child in path.read_text().split()]
    except (FileNotFoundError, ProcessLookupError):
        return 0
    return ticks / os.sysconf("SC_CLK_TCK") + sum(map(cpu_seconds, children))


def pull_all(cluster, stock, port):
    """Returns Mbit/s, bytes sent by the nodes per byte pulled, and the cores that the lab used."""
    jobs = [(stock[i % len(stock)], cluster.ram / f"pulled-{i}") for i in range(PULLS)]
    sent, cpu, start = sent_bytes(cluster), cpu_seconds(os.getpid()), time.monotonic()
    processes = [cluster.client.spawn(*("600s" if word == "100s" else word
                                        for word in images.pull_words(image, f"{VIP}:{port}", target)))
                 for image, target in jobs]
    failures = sum(process.wait(600) != 0 for process in processes)
    seconds, size = time.monotonic() - start, sum(image.size_bytes for image, _ in jobs)
    result = size * 8 / seconds / 1e6, (sent_bytes(cluster) - sent) / size, (cpu_seconds(os.getpid()) - cpu) / seconds
    if failures:
        sys.exit(f"{failures} of {PULLS} pulls failed")
    for image, target in jobs:
        images.verify(image, target)
        shutil.rmtree(target)
    return result


def report(what, runs, mbit):
    rate, overhead, cores = map(statistics.median, zip(*runs))
    each = ", ".join(f"{run[0] / mbit:.2f}" for run in runs)
    print(f"{what}: {rate / mbit:.2f} times one link of {mbit} Mbit/s ({each}), {overhead:.2f} bytes on the wire per byte "
          f"pulled, the lab used {cores:.2f} of {os.cpu_count()} cores", flush=True)


def start_haproxy(cluster):
    servers = "".join(f" server {node.name} {node.address}:5000\n" for node in cluster.nodes)
    for node in cluster.nodes:
        node.write("/etc/haproxy.cfg", f"listen registry\n bind :{HAPROXY_PORT}\n mode tcp\n balance leastconn\n"
                   f" timeout connect 30s\n timeout client 10m\n timeout server 10m\n{servers}")
        node.run("haproxy", "-D", "-f", "/etc/haproxy.cfg")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mbit", type=int, default=30)
    parser.add_argument("--repeat", type=int, default=3)
    options = parser.parse_args()
    garage.find_or_skip("bench/garage_links")
    with garage.GarageCluster(configuration={"interval": "1s"}) as cluster:
        cluster.start_and_wait()
        stock = cluster.make_images({f"image{i}": LAYERS for i in range(6)})
        for image in stock:
            cluster.push(image)
        store_faults.wait_healthy(cluster)
        start_haproxy(cluster)
        for node in cluster.nodes:
            node.run(*f"tc qdisc replace dev eth0 root tbf rate {options.mbit}mbit burst 128kb latency 50ms".split())
        report("regha", [pull_all(cluster, stock, 5000) for _ in range(options.repeat)], options.mbit)
        report("HAProxy on the Active node", [pull_all(cluster, stock, HAPROXY_PORT)], options.mbit)


if __name__ == "__main__":
    main()
