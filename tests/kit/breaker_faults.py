# SPDX-License-Identifier: GPL-2.0-or-later
"""
Storage peers fall silent, and reads go on. Every run must stay below WIDE_MS, and the median of a benchmark near its target.

What fails when: manifest reads and whole pulls by digest through the address, concurrent and patient, each on a
connection of its own. Faults that are none of the store's (breaker_harmless) must open nothing, anywhere.
--repeat N prints median, least and most of N faults.
"""
import datetime
import signal
import sys
import time

import kernel
import meter
from breaker_harmless import wait_armed
from lab import VIP
from machine import send_signal
from scenario import is_benchmark, median, require, spread
from waiting import wait_for

# Shows on a busy machine that the breaker works: without it, reads stall for 18 s.
WIDE_MS = 6000
TARGET_TOLERANCE = 1.25
PATIENCE_MS = 40_000
# Between two manifest reads. Whoever waits is answered as soon as reads are back, however many wait; but all four nodes
# share this host's processors, and those who wait by then are answered together: what is wanted is the first answer.
READ_EVERY_MS, CROWD_EVERY_MS = 100, 20


def image_of(cluster):
    if not hasattr(cluster, "breaker_image"):
        cluster.breaker_image = cluster.make_images({"breaker": [300_000, 5_000]})[0]
        cluster.push(cluster.breaker_image)
    return cluster.breaker_image


def of_pulls(cluster, image):
    """The manifest by its digest and all that it names, four times a second."""
    return meter.Meter(cluster, "pull", "pull", VIP, 5000, f"lab/{image.name}", image.digest, 250, PATIENCE_MS)


def opened(cluster, but=None):
    """Breakers opened by now, at all nodes or all but one."""
    return sum(node.metric("regha_breaker_opened_total") for node in cluster.nodes if node is not but and node.is_running)


def timeline(node, fault):
    """What the node wrote down, in ms after the fault."""
    offset = time.time_ns() - kernel.now_ns()
    words = []
    for event in node.ctl_json("show", "events", "60"):
        at = datetime.datetime.fromisoformat(event["time"].replace("Z", "+00:00")).timestamp() * 1e9 - offset
        if at < fault or event["kind"] not in ("router", "breaker", "registry"):
            continue
        words.append(f"{(at - fault) / 1e6:.0f} ms {event['object']} {event['to']} ({event['text']})")
    return words


def openings(node, fault):
    """When this node cut the first peer off, in ms after the fault."""
    for line in timeline(node, fault):
        if " open (" in line:
            return float(line.split()[0])
    return float("nan")


class Reads:
    """Meters of manifests and pulls; `back()` gives ms from the fault until each is there again."""

    def __init__(self, cluster, every_ms=READ_EVERY_MS):
        image = image_of(cluster)
        self.meters = [cluster.meter_manifest(image, every_ms=every_ms, deadline_ms=PATIENCE_MS), of_pulls(cluster, image)]
        for each in self.meters:
            each.wait_good(kernel.now_ns(), count=8)

    def back(self, fault):
        """ms from the fault: first manifest read, first pull that is answered, first pull that is done."""
        found = []
        # Answers that were on their way at the fault do not count: it is who asks after it that waits.
        for each, wanted in ((self.meters[0], meter.GOOD), (self.meters[1], {"begun"}), (self.meters[1], meter.GOOD)):
            each.wait_good(fault, 60, count=8)
            first = min(end for start, end, result in each.records(fault) if start >= fault and result in wanted)
            found.append((first - fault) / 1e6)
        return found

    def slowest(self, since):
        """ms, of what was begun since then."""
        for each in self.meters:
            each.wait_good(since, 60, count=4)
        return max((end - start) / 1e6 for each in self.meters for start, end, _ in each.records(since) if start >= since)

    def stop(self):
        for each in self.meters:
            each.stop()


def freeze(node):
    """Every process of the machine stands still; its kernel goes on. Returns the instant."""
    pids = list(node.processes())
    instant = kernel.now_ns()
    send_signal(pids, signal.SIGSTOP)
    return instant


def thaw(node):
    send_signal(node.processes(), signal.SIGCONT)


def check_limits(name, manifest, pull, target_ms):
    """Returns a description of the limit that was enforced."""
    figures = f"{name}: manifest {spread(manifest)}, pull {spread(pull)}"
    require(max(manifest + pull) < WIDE_MS, f"{figures}; the limit is {WIDE_MS} ms")
    if not is_benchmark(manifest):
        return f"limit: {WIDE_MS} ms"
    limit_ms = TARGET_TOLERANCE * target_ms
    limits = f"target: {target_ms} ms, limit of the median: {limit_ms:.0f} ms"
    require(max(median(manifest), median(pull)) < limit_ms, f"{figures}; {limits}")
    return limits


def told(name, runs, target_ms):
    manifest, pull, done, slowest = ([run[at] for run in runs] for at in range(4))
    limits = check_limits(name, manifest, pull, target_ms)
    return (f"first manifest {spread(manifest)}, first pull by digest answered {spread(pull)} ({limits}) and "
            f"done {spread(done)}; slowest read or pull begun 1 s after it {max(slowest):.0f} ms; {runs[-1][4]}")


def forget_faults(cluster):
    """
    As after two minutes without one: who was let go a moment ago is cut off later, after up to a minute. A reghad that
    starts anew knows of no fault.
    """
    for node in cluster.nodes:
        node.kill("reghad")
    for node in cluster.nodes:
        node.wait_pid("reghad")
    wait_armed(cluster)


def fault_once(cluster, strike, heal, pick, every_ms=READ_EVERY_MS):
    forget_faults(cluster)
    primary = cluster.wait_primary()
    reads = Reads(cluster, every_ms)
    victim = pick(primary)
    before = opened(cluster, but=victim)
    fault = strike(victim)
    try:
        back = reads.back(fault)
        slowest = reads.slowest(fault + int(max(back) * 1e6) + 1_000_000_000)
        holder = cluster.wait_primary_but(victim)
        line = "; ".join(timeline(holder, fault)[:6]) + "; opened elsewhere after " + ", ".join(
            f"{openings(node, fault):.0f}" for node in cluster.nodes if node not in (holder, victim)) + " ms"
        require(opened(cluster, but=victim) > before, "no breaker was opened")
    finally:
        reads.stop()
        heal(victim)
    print(f"    manifest {back[0]:.0f}, pull {back[1]:.0f}, done {back[2]:.0f}, cut off {openings(holder, fault):.0f} ms",
          file=sys.stderr, flush=True)
    return *back, slowest, line


def rotation(cluster):
    """Another node than the primary, one after the other."""
    struck = []

    def pick(primary):
        victim = min((node for node in cluster.nodes if node is not primary), key=lambda node: struck.count(node.name))
        struck.append(victim.name)
        return victim
    return pick


def itself(primary):
    return primary


def power_off(cluster, repeat, every_ms=READ_EVERY_MS, target_ms=600):
    runs = [fault_once(cluster, lambda node: node.power_off(), cluster.revive, itself, every_ms) for _ in range(repeat)]
    return told("power-off of the primary", runs, target_ms)


def crowded(cluster, repeat):
    """The same, with a dozen more readers waiting when the peer is cut off."""
    return power_off(cluster, repeat, CROWD_EVERY_MS)


def frozen_host(cluster, repeat):
    def heal(node):
        thaw(node)
        cluster.wait_primary()
        cluster.wait_whole()
    runs = [fault_once(cluster, freeze, heal, itself) for _ in range(repeat)]
    return told("the primary's host stands still", runs, 600)


def other_node(cluster, repeat):
    pick = rotation(cluster)
    runs = [fault_once(cluster, lambda node: node.power_off(), cluster.revive, pick) for _ in range(repeat)]
    return told("power-off of another node", runs, 1000)


def frozen_minio(cluster, repeat):
    """
    The process alone, one node after the other. How long clients waited is the gap between answers; `opened` is when
    the primary cut it off.
    """
    runs = []
    for at in range(repeat):
        forget_faults(cluster)
        primary = cluster.wait_primary()
        victims = [node for node in cluster.nodes if node is not primary]
        victim = victims[at % len(victims)]
        reads, before = Reads(cluster), opened(cluster)
        fault = kernel.now_ns()
        cluster.minio.server(victim).send(signal.SIGSTOP)
        try:
            wait_for("its breaker to open", lambda: opened(cluster) > before, every=0.02)
            reads.back(fault + 100_000_000)
            gap = [each.outage(fault).gap_ms for each in reads.meters]
            slowest = reads.slowest(kernel.now_ns() + 1_000_000_000)
            line = "; ".join(timeline(primary, fault)[:4])
        finally:
            reads.stop()
            cluster.minio.server(victim).send(signal.SIGCONT)
            cluster.wait_whole()
        print(f"    frozen MinIO: gaps {gap[0]:.0f}, {gap[1]:.0f} ms; {line}", file=sys.stderr, flush=True)
        runs.append((gap[0], gap[1], slowest, line))
    manifest, pull = ([run[at] for run in runs] for at in range(2))
    limits = check_limits("gaps with a frozen MinIO", manifest, pull, 3000)
    return (f"longest gap between manifests {spread(manifest)}, between pulls {spread(pull)} ({limits}); slowest "
            f"begun 1 s after it {max(run[2] for run in runs):.0f} ms; {runs[-1][3]}")
