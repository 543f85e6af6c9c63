# SPDX-License-Identifier: GPL-2.0-or-later
"""The figures for one silent storage peer, and two and three that are silent at once."""
import sys

import pytest

import kernel
from breaker_faults import Reads, crowded, image_of, power_off, frozen_host, other_node, frozen_minio, timeline
from breaker_harmless import wait_armed
from minio_faults import registry_row
from scenario import require, spread
from waiting import wait_for

OFF = 'breaker = { max_open = 0; };\npolicy = { on_store_readonly = "keep"; };\n'  # as if there were no regha
DRIVES = "breaker = { max_open = 2; drives_per_node = 1; drives_per_set = 4; };\n"

pytestmark = [pytest.mark.long, pytest.mark.cluster(fresh=True)]


def opened_at(node):
    return node.metric("regha_breaker_opened_total")


def reload_with(cluster, extra):
    cluster.configure(extra=extra)
    for node in cluster.nodes:
        # A host that was revived a moment ago may not have its reghad yet.
        wait_for(f"reghad of {node.name} to read it again",
                 lambda node=node: node.ctl("reload", check=False, seconds=20).returncode == 0, every=0.2)


def silence(cluster, count):
    """So many nodes that are not the primary lose power at one instant. Returns (them, the instant)."""
    primary = cluster.wait_primary()
    victims = [node for node in cluster.nodes if node is not primary][:count]
    for node in victims:
        cluster.links.set(node.name, False)
    fault = kernel.now_ns()
    for node in victims:
        node.power_off()
    return victims, fault


def revive(cluster, victims):
    for node in victims:
        cluster.forget_link(node)
        node.power_on()
        cluster.minio.start(node)
    cluster.wait_whole()
    cluster.start(victims)


def read_stall(cluster, extra, wanted, count=2):
    """Powers `count` Backups off and requires `wanted` breakers to open. Returns the times of Reads.back()."""
    reload_with(cluster, extra)
    wait_armed(cluster)
    # Of the fault before it may be read-only still, and would be restarted in the middle of this one.
    wait_for("the registry to take pushes", lambda: not registry_row(cluster.wait_primary())["readonly"], 90, every=0.1)
    reads = Reads(cluster)
    before = {node.name: opened_at(node) for node in cluster.nodes}
    victims, fault = silence(cluster, count)
    try:
        back = reads.back(fault)
        cut = sum(opened_at(node) - before[node.name] for node in cluster.nodes if node not in victims)
        line = "; ".join(timeline(cluster.wait_primary(), fault)[:8])
    finally:
        reads.stop()
        revive(cluster, victims)
    print(f"    {extra.strip() or 'as it comes'}: {[f'{at:.0f}' for at in back]} ms, {cut:.0f} opened; {line}", file=sys.stderr)
    require(cut == wanted, f"{cut:.0f} breakers were opened, {wanted} were to be: {line}")
    return back


@pytest.mark.default_repeat(10)
@pytest.mark.parametrize("fault", [power_off, crowded, frozen_host, other_node])
def test_one_silent(cluster, repeat, fault):
    return fault(cluster, repeat)


@pytest.mark.default_repeat(3)
def test_frozen_minio(cluster, repeat):
    return frozen_minio(cluster, repeat)


def test_two_silent(cluster):
    """The same fault three times: regha does nothing, as it comes, and with its drives known."""
    off, plain, known = (max(read_stall(cluster, extra, wanted)) for extra, wanted in ((OFF, 0), ("", 4), (DRIVES, 4)))
    require(plain < 1.5 * off and known < 1.5 * off,
            f"reads after {plain:.0f} and {known:.0f} ms with the breaker, {off:.0f} ms where regha does nothing")
    return (f"reads are back after {off:.0f} ms where regha does nothing, {plain:.0f} ms with it, {known:.0f} ms where "
            "the drives are known")


@pytest.mark.default_repeat(2)
def test_disabled(cluster, repeat):
    """The baseline for "another node": one Backup loses power while the circuit breaker is turned off."""
    manifest, _, done = zip(*(read_stall(cluster, OFF, 0, count=1) for _ in range(repeat)))
    return f"first manifest {spread(manifest)}, first pull done {spread(done)}"


def test_three_silent(cluster):
    reload_with(cluster, DRIVES)
    wait_armed(cluster)
    image_of(cluster)
    primary = cluster.wait_primary()
    before = opened_at(primary)
    victims, fault = silence(cluster, 3)
    try:
        wait_for("the time that would tell", lambda: kernel.now_ns() > fault + 6_000_000_000)
        cut = opened_at(primary) - before
    finally:
        revive(cluster, victims)
    require(cut == 0, f"{cut:.0f} breakers were opened")
    return "nothing opened in 6 s"
