# SPDX-License-Identifier: GPL-2.0-or-later
"""A fault of the storage that all nodes see, whatever it is: the address stays, no registry is replaced again and again,
and the health of the node that holds the address names the cause.

REGHA_LAB_SECONDS: how long the faults of a usual run last together. tests/lab/long has each for three minutes.
"""
import os
import shutil

import pytest

import kernel
from cluster import Cluster
from lab import say
from machine import FOLDER, PYTHON
from minio_faults import moves, settle, since_s
from scenario import require
from waiting import PATIENCE_S, wait_for

PORT = 9100
PROMISED_S, SPARE_S = 10, 4
SECONDS = int(os.environ.get("REGHA_LAB_SECONDS", "24"))
USUAL = ("bucket", "full")
# The word of the mock, and what health says; "": nothing may be said.
CAUSES = {
    "bucket": "reads fail: NoSuchBucket",
    "key": "reads fail: InvalidAccessKeyId",
    "signature": "reads fail: SignatureDoesNotMatch",
    "slow-down": "reads fail: SlowDown",
    "silent": "reads fail: ",
    "full": "pushes fail: XMinioStorageFull",
    "pages": "",
}


class FaultyCluster(Cluster):
    """Between each registry and its MinIO stands a store that can fail."""

    def _set_up(self):
        super()._set_up()
        shutil.copy(FOLDER / "faulty_store.py", self.shared)
        self.fail("well")
        for node in self.nodes:
            node.spawn(PYTHON, "/media/faulty_store.py", PORT, "/media/mode", log=self.logs / f"{node.name}-store.log")

    def fail(self, mode):
        """On all nodes at once. Returns the instant."""
        fresh = self.shared / "mode.new"
        fresh.write_text(mode)
        fresh.replace(self.shared / "mode")
        return kernel.now_ns()


def make():
    return FaultyCluster(configuration={"endpoint": f"http://127.0.0.1:{PORT}", "interval": "1s"})


pytestmark = pytest.mark.cluster(make=make)


def troubles(node):
    """What health says, without notes, its last line, and what only a busy machine makes it say."""
    lines = node.ctl("show", "health", check=False).stdout.splitlines()[:-1]
    return [line for line in lines if line.lstrip().startswith(("down:", "degraded:")) and "needs to start" not in line]


class Watch:
    """Which processes each node's registry has been, and who has held the address."""

    def __init__(self, cluster):
        self.cluster, self.pids, self.holders = cluster, {node.name: set() for node in cluster.nodes}, set()

    def look(self):
        for node in self.cluster.nodes:
            self.pids[node.name].add(node.registry_pid())
        self.holders |= {node.name for node in self.cluster.holders()}

    def replaced(self):
        """How often a process was followed by another one on the same node."""
        return max(len(pids - {None}) - 1 for pids in self.pids.values())


@pytest.mark.default_repeat(SECONDS // len(USUAL))
@pytest.mark.parametrize("kind", [*USUAL, *(pytest.param(kind, marks=pytest.mark.long) for kind in CAUSES if kind not in USUAL)])
def test_fault(cluster, repeat, kind):
    primary = settle(cluster)
    wait_for("all to be well", lambda: not troubles(primary), 60, every=0.3)
    before, watch = moves(cluster), Watch(cluster)
    watch.look()
    begun = cluster.fail(kind)
    cause, named_s = CAUSES[kind], None

    def is_over():
        watch.look()
        return since_s(begun) >= repeat

    def is_well():
        watch.look()
        lines = [line for node in cluster.holders() for line in troubles(node)]
        for line in lines if since_s(cured) > PROMISED_S / 2 else ():
            say(f"{since_s(cured):.1f} s after the cure: {line}")
        return not lines

    if cause:
        wait_for(f"the holder to say \"{cause}\"",
                 lambda: any(cause in line for node in cluster.holders() for line in troubles(node)), 60, every=0.2)
        named_s = since_s(begun)
    wait_for("the fault to have lasted", is_over, repeat + PATIENCE_S, every=0.3)
    said = [line for node in cluster.holders() for line in troubles(node)]
    cured = cluster.fail("well")
    wait_for("the holder to be well", is_well, 60, every=0.2)
    well_s = since_s(cured)
    moved, replaced = (moves(cluster) - before) / 2, watch.replaced()
    require(moved <= 1, f"the address moved {moved:g} times, over {sorted(watch.holders)}")
    require(replaced <= 1, f"a registry was replaced {replaced} times")
    require(cause or not said, f"health says of a store without MinIO's pages: {said}")
    require(not cause or any(cause in line for line in said), f"at the end health said {said}")
    require((named_s or 0) <= PROMISED_S + SPARE_S, f"the cause was named after {named_s} s")
    require(well_s <= PROMISED_S + SPARE_S, f"it was well again after {well_s:.1f} s")
    cluster.wait_serving()
    named = f"named after {named_s:.1f} s, " if cause else "nothing said, "
    return f"{repeat} s: {named}{moved:g} moves, {replaced} replaced, well {well_s:.1f} s after the cure"
