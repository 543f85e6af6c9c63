# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares how soon docker is served after each fault, with keepalived and with regha, on four MinIO nodes. Needs root.

Each contender gets new machines. regha's cluster is the one that regha-migrate(7) leaves. README.md has the method.
A round of all faults takes about ten minutes for each contender.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import random
import statistics
import time
from collections.abc import Callable, Iterator

from boot import faults
from boot.keepalived_cluster import Design, KeepalivedCluster
from boot.minio_cluster import MinioNode
from boot.operate import CONFIG_YML, REGHA_CONF
from boot.recommended import VIP
from boot.run import say
from waiting import wait_for

type Results = dict[str, dict[str, list[float]]]  # The seconds of each round, by contender and row.

KEEPALIVED, NO_FAULT, TWO_NODES = "keepalived", "none", "two-nodes"
CONTENDERS = (KEEPALIVED, "active-standby", "active-active")
LIMIT_S, RETRY_PAUSE_S, FORGET_S = 300, 0.2, 30
OUTAGE_LIMIT_S = 120  # A longer outage counts as this long.
TWO_NODES_OFF_S = 60  # Both contenders have finished their reactions by then.

# The intervals are regha's, and no count is higher. keepalived skips a check while the last one runs, so curl's
# timeouts end before the next.
KEEPALIVED_CONF = """\
global_defs {{
    enable_script_security
    script_user root
}}
vrrp_script minio {{
    script /etc/keepalived/check-minio
    interval 1
    timeout 5
    fall 2
    rise 2
}}
vrrp_script quorum {{
    script /etc/keepalived/check-quorum
    interval 1
    timeout 15
    fall 1
    rise 2
}}
vrrp_script registry {{
    script /etc/keepalived/check-registry
    interval 1
    timeout 5
    fall 3
    rise 2
}}
vrrp_instance VI_1 {{
    state BACKUP
    nopreempt
    interface eth0
    virtual_router_id 51
    priority {priority}
    advert_int 1
    virtual_ipaddress {{
        {vip}/24
    }}
    track_script {{
        minio
        quorum
        registry
    }}
    notify /etc/keepalived/notify
}}
"""
KEEPALIVED_SCRIPTS = {
    "check-minio": "curl -sf -m 0.9 http://127.0.0.1:9000/minio/health/live",
    # One silent server delays these checks by up to 10 s on all nodes, so a shorter timeout would fail every node.
    "check-quorum": """url=http://127.0.0.1:9000/minio/health/cluster
        curl -sf -m 12 $url/read &
        curl -sf -m 12 $url || wait $!""",
    "check-registry": """if curl -sf -m 1.9 http://127.0.0.1:5000/v2/; then : >/run/registry-has-answered
        else [ ! -e /run/registry-has-answered ]; fi""",
    "notify": """if [ "$3" = MASTER ]; then action=start; else action=stop; fi
        systemctl $action docker-registry
        rm -f /run/registry-has-answered""",
}
REGISTRY_DROP_IN = "[Service]\nRestart=always\nKillSignal=SIGKILL\n"


class Keepalived(KeepalivedCluster):
    def __init__(self) -> None:
        super().__init__(Design("active-standby"))

    def _start_keepalived(self, node: MinioNode, priority: int) -> None:
        for name, script in KEEPALIVED_SCRIPTS.items():
            node.write(f"/etc/keepalived/{name}", f"#!/bin/sh\n{script}\n", 0o755)
        node.write("/etc/keepalived/keepalived.conf", KEEPALIVED_CONF.format(priority=priority, vip=VIP))
        node.path(CONFIG_YML).write_text(self.primary.read(CONFIG_YML))
        node.write("/etc/systemd/system/docker-registry.service.d/restart.conf", REGISTRY_DROP_IN)
        node.shell("systemctl daemon-reload; systemctl enable --now keepalived")

    def prepare(self) -> None:
        self.create()
        self.on_all(lambda node: node.shell("systemctl disable docker-registry"))
        self.on_all(lambda node: node.shell("/etc/keepalived/notify INSTANCE VI_1 BACKUP"), self.backups)

    def wait_ready(self) -> None:
        def has_left_fault_state(node: MinioNode) -> bool:
            states = node.shell("journalctl -b -u keepalived | grep -o 'Entering [A-Z]* STATE' || true").split()
            return bool(states) and states[-2] != "FAULT"

        self.wait_for_all_drives()
        wait_for("four candidates", lambda: all(self.on_all(has_left_fault_state)), LIMIT_S, 1)


class Regha(KeepalivedCluster):
    def prepare(self) -> None:
        """regha reacts differently to a node's second failure within `policy.forget`, which would link the rounds."""
        self.create()
        self.migrate()
        self.wait_redundant()
        self.primary.shell(f"""echo 'policy = {{ forget = "{FORGET_S}s"; }};' >>{REGHA_CONF}; reghactl apply""")

    def wait_ready(self) -> None:
        forgotten_at = time.monotonic() + FORGET_S
        self.wait_for_all_drives()
        self.wait_redundant()
        time.sleep(max(forgotten_at - time.monotonic(), 0))


type Cluster = Keepalived | Regha


@contextlib.contextmanager
def signalled_registry(node: MinioNode, signal_name: str) -> Iterator[None]:
    node.shell(f"pkill -{signal_name} -x docker-registry")
    yield
    node.try_shell("pkill -CONT -x docker-registry")


ONE_NODE_FAULTS: dict[str, Callable[[MinioNode], contextlib.AbstractContextManager]] = {
    NO_FAULT: contextlib.nullcontext,
    "power-off": faults.power_off,
    "killed-registry": lambda node: signalled_registry(node, "KILL"),
    "hung-registry": lambda node: signalled_registry(node, "STOP"),
    "killed-minio": faults.killed_minio,
    "hung-minio": faults.hung_minio,
    "cut-off-minio": faults.cut_off_minio,
    "rejected-minio": faults.rejected_minio,
}
FAULTS = (*ONE_NODE_FAULTS, TWO_NODES)


class Transfers:
    """One pull, and one push of a new image. docker's own timeouts and retries are part of the outage."""

    numbers = itertools.count()

    def __init__(self, cluster: Cluster) -> None:
        self.docker, self.tag = cluster.docker, f"timed{next(self.numbers)}"
        self.image_id = self.docker.shell(f"""docker image prune --all --force >/dev/null
            cd /opt; head -c 2M /dev/urandom >data; tar -c data | docker import - $REGISTRY/docker/app:{self.tag}""")

    def _repeat(self, command: str, started: float) -> float:
        """Returns the seconds from `started` to the first success, or OUTAGE_LIMIT_S if there is none by then."""
        errors = collections.Counter()
        while (remaining_s := started + OUTAGE_LIMIT_S - time.monotonic()) > 0:
            status, output = self.docker.try_shell(f"timeout {remaining_s:f} {command}")
            if status == 0:
                break
            errors[output.strip().rpartition("\n")[2][-150:]] += 1
            time.sleep(RETRY_PAUSE_S)
        seconds = min(time.monotonic() - started, OUTAGE_LIMIT_S)
        for error, count in errors.most_common(3):
            say(f"      {count} x {error}")
        return seconds

    def time_pull(self, started: float) -> float:
        return self._repeat("docker pull $REGISTRY/docker/app:first", started)

    def time_pull_and_push(self, started: float) -> float:
        say(f"      pulled after {self.time_pull(started):.1f} s")
        return self._repeat(f"docker push $REGISTRY/docker/app:{self.tag}", started)

    def check_push(self, seconds: float) -> None:
        if seconds < OUTAGE_LIMIT_S:
            assert self.docker.pull(self.tag) == self.image_id, f"docker has pulled a wrong image as {self.tag}"


def measure_one_node(cluster: Cluster, fault: str) -> dict[str, float]:
    transfers, active = Transfers(cluster), cluster.active()
    started = time.monotonic()
    with ONE_NODE_FAULTS[fault](active):
        seconds = transfers.time_pull_and_push(started)
    cluster.wait_ready()
    transfers.check_push(seconds)
    return {fault: seconds}


def measure_two_nodes(cluster: Cluster) -> dict[str, float]:
    """MinIO has no write quorum without these nodes, so only the pull is timed until they return."""
    transfers, active = Transfers(cluster), cluster.active()
    lost = (active, random.choice([node for node in cluster.members if node is not active]))
    started = time.monotonic()
    cluster.on_all(lambda node: node.cut_power(), lost)
    loss_s = transfers.time_pull(started)
    transfers = Transfers(cluster)
    time.sleep(max(started + TWO_NODES_OFF_S - time.monotonic(), 0))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        served = pool.submit(transfers.time_pull_and_push, time.monotonic())
        cluster.on_all(lambda node: node.power_on(), lost)
    cluster.wait_ready()
    transfers.check_push(served.result())
    return {"two-nodes-lost": loss_s, "two-nodes-back": served.result()}


def measure(cluster: Cluster, names: list[str]) -> Iterator[tuple[str, float]]:
    cluster.prepare()
    cluster.wait_ready()
    for name in names:
        time.sleep(random.random())  # The fault gets a random phase of the adverts and checks.
        say(f"    {time.strftime('%T')} {name} on {cluster.active().node_name}")
        rows = measure_two_nodes(cluster) if name == TWO_NODES else measure_one_node(cluster, name)
        for row, seconds in rows.items():
            say(f"  {row}: {seconds:.1f} s at a load average of {os.getloadavg()[0]:.1f}")
            yield row, seconds


def format_times(times: list[float]) -> str:
    return f"{statistics.median(times):.1f} ({min(times):.1f} to {max(times):.1f}, n={len(times)})" if times else ""


def report(results: Results) -> None:
    say(f"{'Seconds':16}" + "".join(f"{contender:30}" for contender in results))
    for row in dict.fromkeys(itertools.chain(*results.values())):
        say(f"{row:16}" + "".join(f"{format_times(rows.get(row, [])):30}" for rows in results.values()))
    peer = results.get(KEEPALIVED, {})
    for contender, rows in results.items():
        shared = rows.keys() & peer.keys() - {NO_FAULT}
        ratios = [statistics.median(rows[row]) / statistics.median(peer[row]) for row in shared]
        if ratios and contender != KEEPALIVED:
            mean = statistics.geometric_mean(ratios)
            say(f"{contender} takes {mean:.2f} of keepalived's time, in the geometric mean of {len(ratios)} faults")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--contenders", nargs="+", choices=CONTENDERS, default=CONTENDERS)
    parser.add_argument("--faults", nargs="+", choices=FAULTS, default=FAULTS)
    parser.add_argument("--rounds", type=int, default=5, help="how often each fault occurs")
    parser.add_argument("--results", type=pathlib.Path, help="a JSON file that collects the times of several runs")
    parser.add_argument("--journals", type=pathlib.Path, help="a directory for the nodes' journals")
    options = parser.parse_args()
    results: Results = json.loads(options.results.read_text()) if options.results and options.results.exists() else {}
    for contender in options.contenders:
        say(contender)
        with Keepalived() if contender == KEEPALIVED else Regha(Design(contender)) as cluster:
            try:
                for row, seconds in measure(cluster, list(options.faults) * options.rounds):
                    results.setdefault(contender, {}).setdefault(row, []).append(seconds)
                    if options.results:
                        options.results.write_text(json.dumps(results))
            finally:
                for name, node in cluster.nodes.items() if options.journals else ():
                    (options.journals / f"{contender}-{name}").write_text(cluster.journal_text(node))
    report(results)


if __name__ == "__main__":
    main()
