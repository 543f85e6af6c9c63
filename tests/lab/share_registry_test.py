#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A registry on every node of a real MinIO: nothing that people or regha do cuts a pull.

--repeat: switchovers. --only engines: power-offs under docker, containerd and podman, so many of each kind.
"""
import functools
import itertools
import re
import subprocess
import time

import engines
import kernel
import scenario
from bundle_test import bundle
from gc_clients import Client
from lab import say
from load import Load
from machine import wait_for
from node import DAEMONS
from pullers import Everywhere, Pullers
from scenario import median, require, spread
from sharing import wait_states

MB = 1_000_000


def move_on(cluster):
    move_to(cluster, cluster.nodes[(cluster.nodes.index(cluster.wait_primary()) + 1) % len(cluster.nodes)])


def move_to(cluster, target):
    wait_for(f"a switchover to {target.name}", lambda: cluster.holders() == [target] or target.ctl(
        "switchover", "registry", "to", target.name, check=False, seconds=60).returncode == 0, 60, every=0.2)


def switchovers(cluster, repeat, is_favoured=False):
    """`is_favoured`: the meter and the registries get a processor before the clients and MinIO, which fill both."""
    read, = cluster.stock({"read": [MB, MB // 10]})
    load = Load(cluster, read, cluster.make_images({"pushed": [MB]}), pullers=1, readers=1)
    api, gaps, calm = cluster.meter_api(every_ms=5, is_patient=True), [], []
    for pid in (api.pid, *(node.registry_pid() for node in cluster.nodes)) if is_favoured else ():
        subprocess.run(["chrt", "--all-tasks", "--rr", "--pid", "1", str(pid)], check=True)
    try:
        for _ in range(repeat):
            for found, act in ((calm, lambda: None), (gaps, lambda: move_on(cluster))):
                api.wait_good(kernel.now_ns(), 30)
                begun = kernel.now_ns()
                act()
                load.wait_flowing()
                api.wait_good(kernel.now_ns(), 30)
                found.append(api.outage(begun).gap_ms)
    finally:
        load.stop()
        api.stop()
    require(not load.failed and set(load.results()) == {"ok"}, f"{load.failed[:2]}, readers: {load.results()}")
    api.require_no_failure()
    require(not any("to=empties" in node.log_text() for node in cluster.nodes), "connections were held")
    return (f"{load.pulls} pulls, {load.pushes} pushes, none cut; longest gap of /v2/ {spread(gaps)}, "
            f"between the moves {spread(calm)}; slowest answer {api.slowest_ms(0):.0f} ms")


def leave_and_join(cluster, node):
    node.ctl("drain", seconds=200)
    require(node.registry_pid() is None, "the registry of a drained node runs on")
    node.ctl("ready")


def restart(cluster, node):
    node.ctl("registry", "registry", "restart", seconds=90)


def new_bundle(cluster, node):
    path = node.etc / "docker/registry/config.yml"
    cluster.write("/etc/docker/registry/config.yml", path.read_text() + "# new\n", 0o640, "docker-registry")
    former = bundle(node)["digest"]
    node.ctl("bundle", "publish", seconds=60, check=False)  # it may have been published by itself
    wait_for("all to run it", lambda: all(each.ctl_json("show", "registries")[0]["digest"] not in (former, None)
                                          for each in cluster.nodes), 180, every=0.5)


def flush(cluster, node):
    node.run("nft", "flush ruleset")
    node.ctl("reload")


def kill(cluster, node):
    for each in (node, cluster.nodes[cluster.nodes.index(node) - 1]):
        for daemon in DAEMONS:
            each.wait_pid(daemon, other_than=each.kill(daemon)[1])
            wait_states([each])


def bad_file(cluster, node):
    """A reghad that starts beside a mistake in config.yml learns the port from the bundle."""
    path = node.etc / "docker/registry/config.yml"
    good = path.read_text()
    path.write_text(good + "[")
    node.ctl("reload", check=False)
    wait_for("the mistake", lambda: node.ctl_json("show", "registries")[0]["config_error"], 30, every=0.2)
    node.wait_pid("reghad", other_than=node.kill("reghad")[1])
    wait_states([node])
    path.write_text(good)
    node.ctl("reload")


def readonly(cluster, _):
    holder = cluster.wait_primary()
    others = [node for node in cluster.nodes if node is not holder]
    for node, resting, status in ((others[0], others[:1], 202), (holder, others, 405)):
        node.ctl("registry", "registry", "readonly", seconds=90)
        wait_states(cluster.nodes, **{each.name: "rests" for each in resting})
        wait_for(f"{status} to 20 uploads in a row", lambda: all(Client(cluster).ask(
            "POST", "/v2/lab/any/blobs/uploads/", (202, 405)).status == status for _ in range(20)), 30, every=0.5)
        node.ctl("registry", "registry", "readwrite", seconds=90)
        wait_states(cluster.nodes)


def life(cluster, _):
    """A layer takes each of these readers three seconds."""
    with Pullers(cluster, cluster.stock({"slow": [10 * MB]}), 8, pause_s=0.02) as pullers:
        for act in (leave_and_join, restart, flush, kill, bad_file, new_bundle):
            holder = cluster.wait_primary()
            wait_for(f"a pull from {holder.name}", lambda: pullers.at(holder), 60, every=0.1)
            begun = time.monotonic()
            act(cluster, holder)
            pullers.wait_ended(pullers.receiving())
            wait_states(cluster.nodes)
            cut = [pull for pull in pullers.pulls if pull.end not in ("", "ok")]
            require(not cut, f"{act.__name__}: {cut[:4]}")
            say(f"{act.__name__}: {time.monotonic() - begun:.0f} s")
    return f"{len(pullers.pulls)} pulls, none cut"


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
    return any(int(count) > MB // 4 for count in re.findall(r"bytes_acked:(\d+)", "".join(client.connections_at(node))))


def power_off(cluster, clients, image, pullers, victim):
    """Returns what the engines took, and the longest gap in the pulls of the other nodes."""
    others, its = [], []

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
        victim.power_off()
    for _ in range(5):  # an engine is served elsewhere if a frame of the victim is late just then
        taken = pull_all(clients, image, cut)
        if victim.init is None:
            break
    require(victim.init is None, f"the engines never received from {victim.name} all at once")
    pullers.wait_ended(others + its)
    require(all(pull.end == "ok" for pull in others), f"pulls of other nodes: {others}; of {victim.name}: {its}")
    require(all(pull.end in ("ok", "FIN") for pull in its), f"pulls of {victim.name}: {its}")
    return taken, max((pull.gap_s for pull in others), default=0)


def under_engines(count):
    def part(cluster, repeat):
        if not hasattr(cluster, "clients"):
            cluster.clients = engines.start(cluster)
            cluster.layers = cluster.stock({f"layer{at}": [8 * MB] for at in range(8)})
        clients, stock, told = cluster.clients, cluster.layers, []
        for kind, step in (("the holder", 0), ("another node", 1)):
            runs, calm, calm_gaps = [], [], []
            # In turn: a storage node that falls silent again and again is cut off ever later, up to a minute.
            for victim in itertools.islice(itertools.cycle(cluster.nodes), repeat):
                move_to(cluster, cluster.nodes[cluster.nodes.index(victim) - step])
                cluster.limit_links()
                for client in clients:
                    client.aim_at(victim)
                with Pullers(cluster, stock, count) as pullers:
                    wait_for("the pulls to flow", lambda: len(pullers.receiving()) > count // 2, 60)
                    if len(calm) < 3:
                        calm.append(pull_all(clients, stock[0]))
                        calm_gaps.append(1000 * max(pull.gap_s for pull in pullers.pulls))
                    runs.append(power_off(cluster, clients, stock[0], pullers, victim))
                say(f"{kind}: {runs[-1]}")
                cluster.revive(victim)
                wait_states(cluster.nodes)
            told.append(f"{kind}: longest gap in the pulls of other nodes {spread([1000 * gap for _, gap in runs])}; "
                        f"without a fault {spread(calm_gaps)}")
            for name in sorted(calm[0]):
                plain = median([taken[name] for taken in calm])
                later = sorted(taken[name] - plain for taken, _ in runs)
                told.append(f"{kind}: {name} {plain:.1f} s without a fault; with it {median(later):+.1f} s, "
                            f"at worst {later[-1]:+.1f} s")
        return "each engine completed each pull\n  " + "\n  ".join(told)
    return part


if __name__ == "__main__":
    scenario.main([("lab/shared registry: switchovers", switchovers), ("lab/shared registry: life", life),
                   ("lab/shared registry: read-only", readonly)], repeat=4,
                  make=Everywhere, only_named=[
                      ("lab/shared registry: favoured", functools.partial(switchovers, is_favoured=True)),
                      *((f"lab/shared registry: engines-{count}", under_engines(count)) for count in (12, 48))])
