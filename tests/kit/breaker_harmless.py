# SPDX-License-Identifier: GPL-2.0-or-later
"""
What is no fault of the store must cut nobody off: each fault by itself, openings counted at every node.
"""
import datetime
import json
import multiprocessing
import os
import signal
import time

import kernel
from lab import VIP
from machine import FOLDER, PYTHON
from node import DAEMONS
from scenario import require
from waiting import wait_for

LINK_AWAY_MS = 500


def wait_armed(cluster):
    """Every breaker is closed, sees its peers answer, and has done so for longer than any veto lasts."""
    def armed():
        for node in cluster.nodes:
            done = node.ctl("-j", "show", "breakers", check=False)
            rows = json.loads(done.stdout) if done.returncode == 0 else []
            if len(rows) != len(cluster.nodes) - 1 or any(row["state"] != "closed" or row["probe"] != "answers" or row["host"] != "heard"
                                     for row in rows):
                return False
        return True
    wait_for("every breaker to be closed", armed, 60, every=0.1)


class Openings:
    """How many breakers opened since this was made: by the metric and by the journal of every node."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.before = {node.name: self._look(node) for node in cluster.nodes}
        self.since = time.time()

    @staticmethod
    def _look(node):
        return node.pid_of("reghad"), node.metric("regha_breaker_opened_total")

    def by_metric(self):
        total = 0
        for node in self.cluster.nodes:
            pid, count = self._look(node)
            was_pid, was = self.before[node.name]
            total += count - (was if pid == was_pid else 0)  # a new reghad counts from 0
        return int(total)

    def by_journal(self):
        """Lines of a reghad that died meanwhile are gone with it."""
        found = []
        for node in self.cluster.nodes:
            for event in node.ctl_json("show", "events", "200"):
                at = datetime.datetime.fromisoformat(event["time"].replace("Z", "+00:00")).timestamp()
                if at >= self.since - 0.01 and event["kind"] == "breaker" and event["to"] == "open":
                    found.append(f"{node.name}: {event['object']} {event['text']}")
        return found


def pause(seconds):
    """The time in which it would happen: nothing else tells that it has not."""
    until = kernel.now_ns() + int(seconds * 1e9)
    wait_for("the time that would tell", lambda: kernel.now_ns() >= until, seconds + 10)


def count(cluster, strike, watch_s=1.5, heal=None):
    """Strikes once the breakers are closed; how many were opened when all was well again."""
    wait_armed(cluster)
    openings = Openings(cluster)
    strike()
    pause(watch_s)
    if heal:
        heal()
    wait_armed(cluster)
    metric, journal = openings.by_metric(), openings.by_journal()
    require(metric == 0 and not journal, f"{metric} breakers were opened: {'; '.join(journal)}")
    return metric


def blink(cluster, node, span_ms=LINK_AWAY_MS):
    """
    The switch drops all frames of the node for half a second, by the kernel's own clock. (A carrier that comes back
    would be let in again only a second after it went.)
    """
    cluster.nft(cluster.switch, f"""\
table bridge blink
delete table bridge blink
table bridge blink {{
    set away {{
        type ifname
        flags timeout
        elements = {{ "{node.name}" timeout {span_ms}ms }}
    }}
    chain forward {{
        type filter hook forward priority 0
        iifname @away drop
        oifname @away drop
    }}
}}
""")


def others(cluster):
    primary = cluster.wait_primary()
    return [node for node in reversed(cluster.nodes) if node is not primary]


def blinks(cluster, repeat, span_ms=LINK_AWAY_MS):
    """So many cuts of the primary's link, and as many of another node's; nothing is tried again."""
    for at in range(repeat):
        count(cluster, lambda: blink(cluster, cluster.wait_primary(), span_ms))
        count(cluster, lambda: blink(cluster, others(cluster)[0], span_ms))
        if at + 1 < repeat:
            time.sleep(0.037 * (at % 8))  # in other places of the interval
    return f"{2 * repeat} cuts of {span_ms} ms, half of them of the primary's link: 0 opened"


def settle(cluster, node, daemon, former):
    node.wait_pid(daemon, other_than=former)
    wait_for("one holder of the address", lambda: len(cluster.holders()) == 1)


def each_killed(cluster):
    """Each process, alone, on the primary."""
    for daemon in DAEMONS:
        def strike():
            node = cluster.wait_primary()
            settle(cluster, node, daemon, node.kill(daemon, signal.SIGKILL)[1])
        count(cluster, strike)
    return f"{', '.join(DAEMONS)} each killed alone on the primary: 0 opened"


def each_frozen(cluster, seconds=2):
    """Each process, alone: on the primary, for longer than any deadline of the breaker's."""
    for daemon in DAEMONS:
        node = cluster.wait_primary()
        count(cluster, lambda: node.kill(daemon, signal.SIGSTOP), seconds, lambda: node.kill(daemon, signal.SIGCONT))
    return f"{', '.join(DAEMONS)} each frozen alone on the primary for {seconds} s: 0 opened"


def signal_all(node, number):
    for daemon in DAEMONS:
        if node.pid_of(daemon):
            node.kill(daemon, number)


def all_killed(cluster):
    node = cluster.wait_primary()
    count(cluster, lambda: signal_all(node, signal.SIGKILL))
    node = cluster.wait_primary()
    count(cluster, lambda: signal_all(node, signal.SIGSTOP), 2, lambda: signal_all(node, signal.SIGCONT))
    return "all of regha killed, and frozen for 2 s, on the primary: 0 opened"


def stopped(cluster):
    """Orderly, and for a while: its MinIO goes on without it."""
    node = cluster.wait_primary()
    wait_armed(cluster)
    openings = Openings(cluster)
    node.stop()
    pause(3)
    node.start()
    wait_armed(cluster)
    require(openings.by_metric() == 0 and not openings.by_journal(), f"opened: {openings.by_journal()}")
    return "regha stopped on the primary for 3 s, and started: 0 opened"


def upgraded(cluster):
    """New files in the place of the old ones, then one process after the other, on every node."""
    openings = Openings(cluster)
    for node in cluster.nodes:
        wait_armed(cluster)
        node.run("sh", "-c", "mkdir -p /tmp/new && cp -a /usr/local/sbin/. /tmp/new/ && mount --bind /tmp/new /usr/local/sbin")
        for daemon in ("regha-net", "regha-vrrp", "regha-launcher", "reghad"):
            settle(cluster, node, daemon, node.kill(daemon, signal.SIGTERM)[1])
        paths = {os.readlink(f"/proc/{node.pid_of(daemon)}/exe") for daemon in DAEMONS}
        require(not any("deleted" in path for path in paths), f"what runs is the old one: {paths}")
    wait_armed(cluster)
    require(openings.by_metric() == 0 and not openings.by_journal(), f"opened: {openings.by_journal()}")
    return "upgraded on every node, process after process: 0 opened"


def minio_restarted(cluster):
    node = others(cluster)[0]

    def strike():
        cluster.minio.server(node).stop(20)
        cluster.minio.start(node)
    count(cluster, strike, 1.5, cluster.wait_whole)
    return f"a server of {cluster.minio.name} restarted: 0 opened"


def spin():
    while True:
        pass


def busy(cluster, seconds=120, pushers=32, loops=8):
    """Clients that push without pause, and loops beside the nodes on the same processors."""
    wait_armed(cluster)
    openings = Openings(cluster)
    report = cluster.logs / "pushes.txt"
    report.unlink(missing_ok=True)
    spinners = [multiprocessing.get_context("fork").Process(target=spin, daemon=True) for _ in range(loops)]
    program = cluster.client.spawn(PYTHON, FOLDER / "push_program.py", VIP, 5000, pushers, seconds, log=report)
    for each in spinners:
        each.start()
    try:
        program.wait(seconds + 120)
    finally:
        for each in spinners:
            each.kill()
            each.join()
    words = report.read_text().split()
    require(openings.by_metric() == 0, f"{openings.by_metric()} opened, {' '.join(words)}: {openings.by_journal()}")
    return f"{pushers} pushers and {loops} busy loops for {seconds} s ({' '.join(words)}): 0 opened"


def lossy(cluster, node, percent):
    cluster.nft(cluster.switch, f"""\
table bridge loss
delete table bridge loss
table bridge loss {{
    chain forward {{
        type filter hook forward priority 0
        iifname "{node.name}" numgen random mod 100 < {percent} counter drop
        oifname "{node.name}" numgen random mod 100 < {percent} counter drop
    }}
}}
""")


def loss(cluster, seconds=600, percent=5):
    """Both ways on the link of one node that is not the primary, while clients push a little."""
    wait_armed(cluster)
    node = others(cluster)[0]
    openings = Openings(cluster)
    report = cluster.logs / "pushes.txt"
    report.unlink(missing_ok=True)
    lossy(cluster, node, percent)
    try:
        cluster.client.spawn(PYTHON, FOLDER / "push_program.py", VIP, 5000, 1, seconds, log=report).wait(seconds + 120)
    finally:
        cluster.nft(cluster.switch, "table bridge loss\ndelete table bridge loss\n")
    wait_armed(cluster)
    metric, journal = openings.by_metric(), openings.by_journal()
    require(metric == 0, f"{metric} opened: {journal}")
    return f"{percent} % loss on a link for {seconds} s ({report.read_text().strip()}): 0 opened"
