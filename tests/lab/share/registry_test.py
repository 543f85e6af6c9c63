# SPDX-License-Identifier: GPL-2.0-or-later
"""A registry on every node of a real MinIO: nothing that people or regha do cuts a pull.

--repeat: switchovers. Power-offs are in share_power.py.
"""
import os
import pathlib
import time

import pytest

import kernel
from bundles import bundle
from gc_clients import Client
from lab import say
from load import Load
from node import DAEMONS
from pullers import Everywhere, Pullers
from scenario import require, spread
from sharing import wait_states
from waiting import wait_for

MB = 1_000_000

pytestmark = [pytest.mark.cluster(make=Everywhere), pytest.mark.default_repeat(4)]


def move_on(cluster):
    cluster.move_to(cluster.nodes[(cluster.nodes.index(cluster.wait_primary()) + 1) % len(cluster.nodes)])


def favour(meter, cluster):
    """The clients and MinIO fill the processors of this one machine. No real-time priority for a registry: threads of
    Go that wait for each other by spinning would stand still for a time slice of 100 ms."""
    os.sched_setscheduler(meter.pid, os.SCHED_FIFO, os.sched_param(1))
    for node in cluster.nodes:
        group = pathlib.Path(f"/proc/{node.registry_pid()}/autogroup")
        if group.exists():
            group.write_text("-20")
        os.setpriority(os.PRIO_PGRP, os.getpgid(node.registry_pid()), -20)


def test_switchovers(cluster, repeat, is_favoured=False):
    """The gap of a move is the longest while its command runs. Beside it: the longest in as much time just before."""
    read, = cluster.stock({"read": [MB, MB // 10]})
    load = Load(cluster, read, cluster.make_images({"pushed": [MB]}), pullers=1, readers=1)
    api, gaps, calm = cluster.meter_api(every_ms=5, is_patient=True), [], []
    if is_favoured:
        favour(api, cluster)
    try:
        first = api.wait_good(0, 30)
        for _ in range(repeat):
            load.wait_flowing()
            api.wait_good(kernel.now_ns(), 30)  # so the time before the move has an answer, however slow the machine
            begun = kernel.now_ns()
            move_on(cluster)
            ended = api.wait_good(kernel.now_ns(), 30)
            gaps.append(api.outage(begun, ended).gap_ms)
            calm.append(api.outage(max(first, 2 * begun - ended), begun).gap_ms)
        load.wait_flowing()
    finally:
        load.stop()
        api.stop()
    require(not load.failed and set(load.results()) == {"ok"}, f"{load.failed}, readers: {load.results()}")
    api.require_no_failure()
    require(not any("to=empties" in node.log_text() for node in cluster.nodes), "connections were held")
    return (f"{load.pulls} pulls, {load.pushes} pushes, none cut; longest gap of /v2/ in a move {spread(gaps)}, "
            f"before it {spread(calm)}; 20 ms or more: {sum(gap >= 20 for gap in gaps)} and {sum(gap >= 20 for gap in calm)}")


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


def test_life(cluster):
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


def test_readonly(cluster):
    holder = cluster.wait_primary()
    others = [node for node in cluster.nodes if node is not holder]
    for node, resting, status in ((others[0], others[:1], 202), (holder, others, 405)):
        node.ctl("registry", "registry", "readonly", seconds=90)
        wait_states(cluster.nodes, **{each.name: "rests" for each in resting})
        wait_for(f"{status} to 20 uploads in a row", lambda: all(Client(cluster).ask(
            "POST", "/v2/lab/any/blobs/uploads/", (202, 405)).status == status for _ in range(20)), 30, every=0.5)
        node.ctl("registry", "registry", "readwrite", seconds=90)
        wait_states(cluster.nodes)


@pytest.mark.long
@pytest.mark.default_repeat(100)
@pytest.mark.cluster(make=Everywhere, fresh=True)
def test_favoured(cluster, repeat):
    return test_switchovers(cluster, repeat, is_favoured=True)
