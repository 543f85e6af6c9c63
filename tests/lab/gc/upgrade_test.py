# SPDX-License-Identifier: GPL-2.0-or-later
"""gc after an upgrade from commit 40a66469, whose collector pauses the registries."""

import os
import pathlib
import shutil

import pytest

import garage
import upgrade
from gc_cluster import SECONDS, CachingGarage, collect, is_swept, make_garbage, patiently, shown
from paths import ROOT
from waiting import wait_for


class Former(CachingGarage):
    """Without load balancing, that release leaves the in-memory cache on."""

    registry_extra = "share = false; "

    def __init__(self):
        super().__init__(build=upgrade.build(os.environ.get("REGHA_FORMER", "40a66469"), "regha-gc"))

    def _set_up(self):
        super()._set_up()
        shutil.copytree(pathlib.Path(os.environ.get("REGHA_BUILD", ROOT / "build")) / "bin", self.shared / "coming")


pytestmark = [
    pytest.mark.long,
    pytest.mark.cluster(make=Former, fresh=True),
    pytest.mark.skipif("not garage.find()", reason=garage.MISSING),
]


def test_unfinished_pause_is_recovered(cluster):
    """With --readonly the pause begins with a wait of gc.settle, which leaves time to interrupt it."""
    client, gone = make_garbage(cluster)
    collector, markers = cluster.nodes[0], [node.disk / "state/regha/gc-closed" for node in cluster.nodes]
    collector.spawn("/usr/local/sbin/reghactl", "-t", "60s", "gc", "--readonly", log=collector.log("gc"))
    wait_for("the pause", lambda: all(marker.exists() for marker in markers), SECONDS, every=0.05)
    for process in ("regha-gc", "reghad"):
        collector.kill(process)
    for node in cluster.nodes:
        node.stop(60)
        node.run("mount", "--bind", upgrade.COMING, "/usr/local/sbin")
    assert all(marker.exists() for marker in markers)
    markers[2].unlink()  # This node must learn of the pause from its peers.
    cluster.start()
    for node in cluster.nodes:
        wait_for(f"the pause on {node.name}", lambda node=node: shown(node)["closed"], SECONDS, every=0.2)
    patiently("a refused push", lambda: client.ask("POST", "/v2/gc/r0/blobs/uploads/", (405,)))
    wait_for("the recovery", lambda: not any(marker.exists() for marker in markers), SECONDS, every=0.5)
    assert all("the interrupted deletions are complete" in node.log_text() for node in cluster.nodes)
    collect(collector)
    is_swept(cluster, client, gone)
