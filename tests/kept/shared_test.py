# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster with a shared configuration survives an upgrade: its state, keys, CA, ticket, join file and commands."""

import pytest

from kept import script, shared_stage
from kept.releases import STAGE_MARKS, releases_with
from kept.shared_stage import check_installed, check_renewal, ctl, erase, install_ticket, load, restore, sample
from kept.stage import check
from waiting import wait_for

pytestmark = [*STAGE_MARKS, pytest.mark.sanitized]
REGISTRY_DIRECTORIES = [f"/media/registry{path}" for path in ("", "/docker", "/docker/registry", "/docker/registry/v2")]


@pytest.fixture(scope="module", params=releases_with("shared"))
def nodes(request, build):
    with shared_stage.Stage(request.param, build=build, registry_version=2) as nodes:
        nodes.nodes[0].run("install", "-d", "-o", "docker-registry", *REGISTRY_DIRECTORIES)
        yield nodes


def read_token(nodes):
    """The token only opens the kept ticket. Its release wrote no version behind it."""
    return sample(nodes, "token").read_text().strip() + ".2"


def test_join_file(nodes):
    """A join file of version 2 installs every file of the node that wrote it."""
    node = nodes.nodes[1]
    (node.root / "run/join").write_bytes(sample(nodes, "join").read_bytes())
    try:
        ctl(node, "setup", "--yes", "--join", "/run/join")
        check_installed(node, sample(nodes, "local"), converted=("regha.conf", "config.yml"))
        check("the drain timeout", "draintimeout: 1h" in (node.etc / "docker/registry/config.yml").read_text())
        check("the program", "/usr/bin/docker-registry" in (node.etc / "regha/regha.conf").read_text())
    finally:
        erase(node)


def test_state(nodes):
    """n2 has not installed the last generation yet, and must decrypt that generation with the kept admin key."""
    for node in nodes.nodes:
        restore(node, load(sample(nodes, node.name)))
    nodes.start()
    nodes.wait_in_sync()
    for node in nodes.nodes:
        check_installed(node, sample(nodes, "n1"))
        check(f"no damaged bundle on {node.name}", not node.metric("regha_bundle_damaged_total"))
    for login in sample(nodes, "logins").read_text().split():
        wait_for(f"the login {login}", lambda: nodes.login_status(login) == "200", 60, every=0.2)
    check("a wrong password is refused", nodes.login_status("alice:wrong") == "401")


def test_renewal(nodes):
    check_renewal(nodes)


def test_ticket(nodes):
    """A new machine fetches the kept ticket, decrypts it with the kept token, and catches up with the cluster."""
    second = nodes.nodes[1]
    install_ticket(nodes)
    erase(second)
    ctl(second, "setup", "--join", "-", text_in=read_token(nodes))
    check_installed(second, sample(nodes, "n2"))
    nodes.start([second])
    nodes.wait_in_sync()


def test_commands(nodes):
    script.verify(nodes.nodes[0], nodes.kept / "shared")


def test_cluster_id(nodes):
    """The commands have rotated the keys, so only the ID shows that the ticket is from this node's cluster."""
    node, key = nodes.nodes[1], "etc/regha/cluster.key"
    nodes.wait_in_sync()
    check("the key was rotated", (node.root / key).read_bytes() != sample(nodes, f"n1/{key}").read_bytes())
    install_ticket(nodes)
    # A running node refuses the ticket of another cluster.
    ctl(node, "setup", "--join", "-", "--dry-run", text_in=read_token(nodes))
