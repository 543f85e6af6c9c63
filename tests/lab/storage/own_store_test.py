# SPDX-License-Identifier: GPL-2.0-or-later
"""The Active's own MinIO dies: what all share fails here only, and another node proves it."""
import pytest

from minio_faults import kill_minio, make, moves, settle, since_s, start_minio
from scenario import require

pytestmark = [pytest.mark.long, pytest.mark.cluster(make=make)]


def test_own(cluster):
    primary = settle(cluster)
    before = moves(cluster)
    fault = kill_minio(cluster, [primary])
    second = cluster.wait_primary(60, other_than=primary)
    took = since_s(fault)
    cluster.wait_serving()
    history = primary.ctl("show", "history", "12").stdout
    require("only this node cannot reach the storage" in history, f"show history does not say why: {history}")
    start_minio(cluster, [primary])
    cluster.wait_whole()
    settle(cluster)
    require(moves(cluster) == before + 2, f"{moves(cluster) - before:.0f} changes of state instead of two")
    return f"{second.name} took over {took:.1f} s after (nobody listens: 5 s from the proof on); it moved once"
