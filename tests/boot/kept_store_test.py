# SPDX-License-Identifier: GPL-2.0-or-later
"""This build boots from the disks of an earlier release's recommended cluster, and operates its Garage."""

import json

import pytest

from boot.kept_store import (
    REPOSITORY,
    TAG,
    boot_from,
    make_upstream,
    name_former_program,
    pull_from_cache,
    renew_certificate,
)
from boot.recommended import FIRST_NODES, find_join_line
from oci import make_image
from paths import ROOT

# The full check has time for one release, and the oldest differs most from this build.
STORES = [
    pytest.param(store, marks=() if store.parent.name == "5e29ecbc" else pytest.mark.long)
    for store in sorted(ROOT.glob("tests/kept/*/store"))
]
LAYOUT = "/etc/regha/garage/layout.json"

pytestmark = pytest.mark.steps


@pytest.fixture(scope="module", params=STORES, ids=lambda store: store.parent.name)
def store(request):
    return request.param


@pytest.fixture(scope="module")
def cluster(open_cluster, store):
    with open_cluster() as cluster:
        cluster.boot(*FIRST_NODES)
        cluster.members = list(cluster.nodes.values())
        cluster.on_all(lambda node: boot_from(node, store))
        name_former_program(cluster.members[0])
        renew_certificate(cluster.members[0])
        cluster.wait_healthy()
        cluster.log_in((store / "password").read_text().strip())
        yield cluster


def test_images_and_login(cluster, store):
    if (store / "cache-url").exists():
        pull_from_cache(cluster, make_upstream(cluster), store)  # The upstream does not run.
    assert cluster.client.pull(REPOSITORY, TAG) == (store / "digest").read_text().strip()
    cluster.client.push(REPOSITORY, "v2", make_image("new"))
    cluster.members[1].shell("reghactl verify --deep")


def test_setup_recognizes_its_garage(cluster):
    """Setup may update Garage's settings, but keeps the servers and their layout."""
    node = cluster.members[2]
    layout = json.loads(node.read(LAYOUT))
    own_line = "compression_level = 2 # The operator's.\n"
    node.path("/etc/garage.toml").write_text(own_line + node.read("/etc/garage.toml"))
    node.shell("reghactl setup --yes")
    assert own_line in node.read("/etc/garage.toml")
    cluster.wait_healthy()
    assert json.loads(node.read(LAYOUT))["version"] == layout["version"]
    assert "cannot hold 3 copies" in node.try_shell("reghactl node remove n1")[1]


@pytest.mark.long
def test_a_new_node_joins(cluster):
    cluster.boot("n4")
    first, new = cluster.nodes["n1"], cluster.nodes["n4"]
    new.shell(find_join_line(first.shell(f"reghactl node add n4 {new.address}")))
    cluster.members.append(new)
    cluster.wait_healthy()
    assert len(json.loads(first.run("garage", "json-api", "GetClusterLayout"))["roles"]) == 4
    new.shell("reghactl verify --deep")
