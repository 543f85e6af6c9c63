# SPDX-License-Identifier: GPL-2.0-or-later
"""Power-offs under pulls, with a registry on every node of a real MinIO and each link held to 100 Mbit/s.

gaps-12: 12 pulls. engines-12, engines-48: so many, and docker, containerd and podman beside them, all
three at the node that loses power. --repeat: so many of the holder, and of another node.
"""
import dataclasses
import itertools
import time

import pytest

import engines
from lab import say
from pullers import Everywhere, Pullers
from scenario import median, require, spread
from sharing import wait_states
from waiting import wait_for

MB = 1_000_000
CALM_RUNS = 4

pytestmark = [pytest.mark.long, pytest.mark.cluster(make=Everywhere, fresh=True), pytest.mark.default_repeat(10)]


@dataclasses.dataclass
class Run:
    taken: dict[str, float]  # seconds of each engine
    gap_ms: float  # the longest in the pulls of the other nodes, from the fault to their end
    ended_ms: float  # from the fault until the last pull of the node had its FIN; 0: it had none


def pull_all(clients, image, meanwhile=lambda processes: None):
    """{name: seconds}"""
    for client in clients:
        require(client.forget(), f"{client.name} keeps its images")
    begun, running, taken = time.monotonic(), {client: client.pull(image) for client in clients}, {}
    meanwhile(running.values())

    def have_ended():
        for client, process in running.items():
            require(not process.poll(), f"{client.name} failed: {client.log.read_text()[-300:]}")
            if process.poll() == 0:
                taken.setdefault(client.name, time.monotonic() - begun)
        return len(taken) == len(clients)
    wait_for("the pulls of the engines", have_ended, 180, every=0.05)
    return taken


def receives(client, node):
    return client.bytes_from(node) > MB // 4


def run_once(cluster, clients, pullers, victim, has_fault):
    others, its, instants = [], [], []

    def cut(processes):
        def is_late():
            return any(process.poll() is not None for process in processes)
        wait_for("each engine to receive its layer", lambda: is_late() or all(receives(each, victim) for each in clients), 120)
        if is_late():
            return
        others.extend(pull for node in cluster.nodes if node is not victim for pull in pullers.at(node))
        its.extend(pullers.at(victim))
        for pull in others:
            pull.gap_s = 0
        instants.append(victim.power_off() / 1e9 if has_fault else 0)
    for _ in range(5):  # an engine is served elsewhere if a frame of the victim is late just then
        taken = pull_all(clients, cluster.layers[0], cut)
        if instants:
            break
    require(instants, f"the engines never received from {victim.name} all at once")
    pullers.wait_ended(others + its)
    require(all(pull.end == "ok" for pull in others), f"pulls of other nodes: {others}; of {victim.name}: {its}")
    require(all(pull.end in ("ok", "FIN") for pull in its), f"pulls of {victim.name}: {its}")
    return Run(taken, 1000 * max((pull.gap_s for pull in others), default=0),
               1000 * max((pull.last_s - instants[0] for pull in its if pull.end == "FIN"), default=0))


def tell(runs, calm):
    yield (f"longest gap in the pulls of other nodes {spread([run.gap_ms for run in runs])}, "
           f"{sum(run.gap_ms >= 1000 for run in runs)} of 1 s or more; without a fault {spread([run.gap_ms for run in calm])}")
    if ended := [run.ended_ms for run in runs if run.ended_ms]:
        yield f"its own pulls were ended after {spread(ended)}"
    for name in sorted(calm[0].taken):
        plain = sorted(run.taken[name] for run in calm)
        later = sorted(run.taken[name] - median(plain) for run in runs)
        yield (f"{name} {median(plain):.1f} s without a fault ({plain[0]:.1f} to {plain[-1]:.1f}); with it "
               f"{median(later):+.1f} s, at worst {later[-1]:+.1f} s, {sum(each > 10 for each in later)} above 10 s")


@pytest.mark.parametrize("count, has_engines", [
    pytest.param(12, False, id="gaps-12"), pytest.param(12, True, id="engines-12", marks=pytest.mark.default_repeat(2)),
    pytest.param(48, True, id="engines-48")])
def test_power_offs(cluster, repeat, count, has_engines):
    if not hasattr(cluster, "layers"):
        cluster.layers = cluster.stock({f"layer{at}": [8 * MB] for at in range(8)})
    if has_engines and not hasattr(cluster, "clients"):
        cluster.clients = engines.start(cluster)
    clients, told = cluster.clients if has_engines else [], []
    for kind, step in (("the holder", 0), ("another node", 1)):
        runs, calm = [], []
        # In turn: a storage node that falls silent again and again is cut off ever later, up to a minute.
        for victim in itertools.islice(itertools.cycle(cluster.nodes), repeat):
            cluster.move_to(cluster.nodes[cluster.nodes.index(victim) - step])
            cluster.limit_links()
            for client in clients:
                client.aim_at(victim)
            with Pullers(cluster, cluster.layers, count) as pullers:
                wait_for("the pulls to flow", lambda: len(pullers.receiving()) > count // 2, 60)
                if len(calm) < CALM_RUNS or not has_engines:
                    calm.append(run_once(cluster, clients, pullers, victim, has_fault=False))
                runs.append(run_once(cluster, clients, pullers, victim, has_fault=True))
            say(f"{kind}: {runs[-1]}")
            cluster.revive(victim)
            wait_states(cluster.nodes)
        told += [f"{kind}: {line}" for line in tell(runs, calm)]
    return "\n  ".join(["each engine completed each pull" if has_engines else "all pulls of other nodes went on", *told])
