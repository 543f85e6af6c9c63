# SPDX-License-Identifier: GPL-2.0-or-later
"""Four links instead of one: share.py [pulls] [forwarding] [former]. Needs root; prints, never judges.

pulls: 48 pulls by skopeo of 8 images at once, on real MinIO, each node's link held to 100 Mbit/s; with every node serving,
with one, and with HAProxy on the holder in front of all four registries.
former: the median of those pulls with every node serving, for the commit in REGHA_FORMER and for this build.
forwarding: the processor time of this whole machine for 1 Gbit/s of uploads that the holder hands on, beside those that it
passes as a plain bridge; in packets of 64 KB, as GRO makes them, and of 1500 bytes.
"""
import os
import pathlib
import shutil
import statistics
import sys
import time

import images
import upgrade
from lab import ADDRESSES, VIP
from pullers import Everywhere
from sharing import Connection, Sharing, wait_states
from waiting import wait_for

PULLS, LAYERS = 48, [5_000_000, 4_000_000, 3_000_000, 2_000_000]
HAPROXY = ("listen registry\n bind :5001\n mode tcp\n balance leastconn\n timeout connect 5s\n timeout client 5m\n"
           " timeout server 5m\n" + "".join(f" server {name} {address}:5000\n" for name, address in ADDRESSES.items()))


def sent(node):
    return int(pathlib.Path(f"/proc/{node.pid}/net/dev").read_text().partition("eth0:")[2].split()[8])


def pull(cluster, stock, what, port=5000):
    jobs = [(stock[at % len(stock)], cluster.ram / f"pulled-{at}") for at in range(PULLS)]
    before, begun = [sent(node) for node in cluster.nodes], time.monotonic()
    running = [cluster.client.spawn(*["600s" if word == "100s" else word
                                      for word in images.pull_words(image, f"{VIP}:{port}", target)])
               for image, target in jobs]
    well = [job for job, process in zip(jobs, running) if process.wait(600) == 0]
    rate = sum(image.size_bytes for image, _ in well) / (time.monotonic() - begun) / 1e6
    links = [round((sent(node) - count) / 1e6) for node, count in zip(cluster.nodes, before)]
    for image, target in well:
        images.verify(image, target)
    for _, target in jobs:
        shutil.rmtree(target, ignore_errors=True)
    print(f"{what:22}{rate:5.1f} MB/s, {len(well)} of {PULLS} pulls; links sent {links} MB, "
          f"the fullest {max(links) / statistics.mean(links):.2f} times the mean", flush=True)
    return rate


def pulls():
    with Everywhere() as cluster:
        cluster.start_and_wait()
        stock = cluster.stock({f"image{at}": LAYERS for at in range(8)})
        cluster.limit_links()
        every = statistics.median(pull(cluster, stock, "every node serves") for _ in range(3))
        cluster.configure(registry_extra='mode = "active-active"; share = false; ')
        for node in cluster.nodes:
            node.ctl("reload")
            wait_for("the rules to go", lambda: "regha_share" not in node.run("nft", "list tables").stdout, 30)
            node.write("/etc/haproxy.cfg", HAPROXY)
            node.run("haproxy", "-D", "-f", "/etc/haproxy.cfg")
        one, proxy = pull(cluster, stock, "one node serves"), pull(cluster, stock, "HAProxy on the holder", 5001)
        print(f"every node: {every / one:.2f} times one node, {every / proxy:.2f} times HAProxy")


def former():
    medians = []
    for name, build in (("former release", upgrade.build(os.environ["REGHA_FORMER"])), ("this build", None)):
        cluster = Everywhere()
        cluster.build = build or cluster.build
        with cluster:
            cluster.start_and_wait()
            stock = cluster.stock({f"image{at}": LAYERS for at in range(8)})
            cluster.limit_links()
            medians.append(statistics.median(pull(cluster, stock, name) for _ in range(3)))
            ejections = sum(node.log_text().count("ejected") for node in cluster.nodes)
    print(f"median {medians[1]:.1f} MB/s, {medians[1] / medians[0]:.2f} times the former release; {ejections} ejections")


def idle_s():
    """Idle time is measured; busy time is sampled by the tick."""
    return sum(map(int, pathlib.Path("/proc/stat").read_text().split()[4:6])) / os.sysconf("SC_CLK_TCK")


def upload(cluster, mac, seconds=2):
    """Per cent of one processor, for each Gbit/s."""
    cluster.ip(cluster.client, f"neighbour replace {VIP} lladdr {mac} dev eth0")
    connection, block = Connection(cluster.client, VIP), bytes(250_000)
    idle, begun = idle_s(), time.monotonic()
    for at in range(500 * seconds):
        connection.socket.sendall(block)
        time.sleep(max(0, begun + at / 500 - time.monotonic()))
    connection.ask()
    return 100 * (os.cpu_count() * (time.monotonic() - begun) - (idle_s() - idle)) / seconds


def forwarding():
    """n3 has a bridge. n2 serves and lies behind it, so only the client's neighbour entry makes n3 hand on or bridge."""
    with Sharing() as cluster:
        cluster.configure(weights={"n1": 0, "n3": 0, "n4": 0})
        cluster.start()
        wait_states(cluster.nodes, n1="rests", n3="rests", n4="rests")
        holder, sink = cluster.node("n3"), cluster.node("n2")
        cluster.ip(cluster.switch, "link add br1 up type bridge", "link set n2 master br1",
                   f"link add second up master br1 type veth peer name eth1 netns {holder.pid}")
        cluster.ip(holder, "link set eth1 up master br0")
        for machine in (cluster.switch, holder):
            machine.run("sysctl", "-qe", "net.bridge.bridge-nf-call-iptables=0")
        wait_states(cluster.nodes, n1="rests", n3="rests", n4="rests")
        cluster.move_to(holder)
        macs = [node.run("ip", "-br", "link", "show", name).stdout.split()[2] for node, name in ((holder, "br0"), (sink, "eth0"))]
        for what, segments in (("64 KB", 65535), ("1500 bytes", 1)):
            cluster.ip(cluster.client, f"link set eth0 gso_max_segs {segments}")
            rounds = [[upload(cluster, mac) for mac in macs] for _ in range(9)]
            shared, bridged = map(statistics.median, zip(*rounds))
            print(f"1 Gbit/s in packets of {what}: handed on {shared:.1f} %, bridged {bridged:.1f} % of a core, "
                  f"{shared - bridged:+.1f} for the holder", flush=True)


if __name__ == "__main__":
    MEASUREMENTS = {measure.__name__: measure for measure in (pulls, forwarding, former)}
    if unknown := sys.argv[1:] - MEASUREMENTS.keys():
        sys.exit(f"no case is named {unknown.pop()}; the cases are: {' '.join(MEASUREMENTS)}")
    for name in sys.argv[1:] or ("pulls", "forwarding"):
        MEASUREMENTS[name]()
