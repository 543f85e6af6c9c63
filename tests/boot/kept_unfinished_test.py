# SPDX-License-Identifier: GPL-2.0-or-later
"""This build finishes an adoption, a move and a rebuild that an earlier release began for the recommended cluster."""

import json

import pytest

from boot.kept_store import (
    MOVE,
    OLD_DIRECTORY,
    REPOSITORY,
    TAG,
    boot_from,
    log_in_as_before_adoption,
    name_former_program,
    renew_certificate,
)
from boot.recommended import FIRST_NODES, VIP
from paths import ROOT
from waiting import wait_for

pytestmark = pytest.mark.long


def for_each_kept(name):
    return pytest.mark.parametrize("part", sorted(ROOT.glob(f"tests/kept/*/{name}")), ids=lambda part: part.parent.name)


@pytest.fixture
def cluster(open_cluster, part):
    with open_cluster() as cluster:
        cluster.boot(*FIRST_NODES)
        cluster.members = [node for name, node in cluster.nodes.items() if (part / f"{name}.tar.xz").exists()]
        cluster.on_all(lambda node: boot_from(node, part))
        name_former_program(cluster.members[0])
        yield cluster


def check_images(cluster, part):
    assert cluster.client.pull(REPOSITORY, TAG) == (part / "digest").read_text().strip()
    cluster.push(REPOSITORY, "v2")
    cluster.nodes["n2"].shell("reghactl verify --deep")


@for_each_kept("adoption")
def test_takeover_ends_with_a_move(cluster, part):
    first = cluster.nodes["n1"]
    cluster.paste_join_line(first.shell("reghactl setup --yes"), *FIRST_NODES[1:])
    first.shell(f"{MOVE}; rm -r {OLD_DIRECTORY}/docker")
    cluster.wait_healthy()
    log_in_as_before_adoption(cluster, VIP)
    check_images(cluster, part)
    assert not any(node.path("/etc/regha/adoption").exists() for node in cluster.members)


@for_each_kept("move")
def test_move(cluster, part):
    first = cluster.nodes["n1"]
    wait_for("move-unfinished", lambda: "move-unfinished" in first.try_shell("reghactl -j show health")[1], 180, 1)
    wait_for("Garage", lambda: '"healthy"' in first.try_shell("garage json-api GetClusterHealth")[1], 180, 1)
    renew_certificate(first)
    first.shell(f"{MOVE}; rm -r {OLD_DIRECTORY}/docker")
    cluster.wait_healthy()
    cluster.log_in((part / "password").read_text().strip())
    check_images(cluster, part)


@for_each_kept("rebuild")
def test_rebuild(cluster, part):
    first = cluster.nodes["n1"]
    first.shell("reghactl setup --yes")
    for name in FIRST_NODES[1:]:  # The printed token has not survived the reboot.
        cluster.paste_join_line(first.shell(f"reghactl node add {name} {cluster.nodes[name].address}"), name)
    renew_certificate(first)
    first.shell("reghactl wait 1h redundant; reghactl restore")
    cluster.log_in((part / "password").read_text().strip())
    check_images(cluster, part)


@pytest.mark.parametrize("part", [ROOT / "tests/kept/6e95bff9/move"], ids=["6e95bff9"])
def test_snapshot_of_a_move_rebuilds_into_the_prepared_garage(cluster, part):
    first = cluster.nodes["n1"]
    wait_for("move-unfinished", lambda: "move-unfinished" in first.try_shell("reghactl -j show health")[1], 180, 1)
    renew_certificate(first)
    first.shell("mkdir /run/backup; reghactl -j backup init /run/backup >init.json; reghactl backup")
    key = json.loads(first.read("/root/init.json"))["recovery_key"]
    cluster.on_all(lambda node: node.shell(f"reghactl reset --yes --force; rm -rf {OLD_DIRECTORY}/docker"))
    output = first.shell(f"echo {key} | reghactl setup --yes --restore /run/backup")
    cluster.paste_join_line(output, *FIRST_NODES[1:])
    first.shell("reghactl wait 4m redundant; reghactl restore")
    cluster.log_in((part / "password").read_text().strip())
    check_images(cluster, part)
    assert not first.path(f"{OLD_DIRECTORY}/docker").exists()
