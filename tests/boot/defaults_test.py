# SPDX-License-Identifier: GPL-2.0-or-later
"""A script and a terminal that take every default get the same cluster, which is closed and has an undo."""

import contextlib
import re
import ssl

import pytest

from boot.dialogue import PROMPT_ENDING, converse
from boot.operate import CONFIG_YML, REGHA_CONF
from boot.recommended import ADDRESSES, FIRST_NODES, VIP, find_password
from oci import make_image
from registry_client import REQUEST_ERRORS, StatusError
from setup_machine import normalize
from waiting import wait_for

pytestmark = pytest.mark.steps
SETUP = f"reghactl setup --vip {VIP} --nodes {','.join(f'{name}={ADDRESSES[name]}' for name in FIRST_NODES)}"
# Only the confirmation, and the offer to reach the other machines, do not get Enter.
ANSWERS = {"Make these changes": "y", "your ssh": "n", PROMPT_ENDING: ""}
REPOSITORY, TAG, USER = "payroll/ledger", "confidential", "treasurer"
PATHS = (
    *("/", "/health", "/metrics", "/api/v1/status", "/debug/vars", "/registry/", "/v2/", "/v2/_catalog"),
    "/token?service=regha-issuer&scope=registry:catalog:*",
)


@pytest.fixture(scope="module")
def cluster(open_cluster):
    with open_cluster() as cluster:
        cluster.boot(*FIRST_NODES)
        cluster.members = [cluster.nodes["n1"]]
        yield cluster


def describe(node):
    """The settings, the files with their owners and modes, the enabled units, and the limits of the CA."""
    script = f"""cat {REGHA_CONF} {CONFIG_YML} /etc/garage.toml
        cd /etc
        find regha docker/registry -path '*/shared/*' -o -name '*.before-setup' -o -printf '%p %u %g %m\\n' | sort
        systemctl list-unit-files --state=enabled --no-legend 'regha*' 'garage*'
        reghactl -j user list
        openssl x509 -noout -ext nameConstraints -in /etc/regha/ca.crt"""
    return normalize(node.shell(script)).splitlines()


def test_a_script_gets_what_a_terminal_proposes(cluster):
    (first,) = cluster.members
    first.shell(f"{SETUP} --yes")
    from_script = describe(first)
    first.shell("reghactl reset --yes --force")
    status, transcript = converse(first, SETUP, ANSWERS)
    assert status == 0 and describe(first) == from_script
    assert "daily_at" in first.read(REGHA_CONF) and first.path("/etc/regha/shared/state").exists()
    cluster.paste_join_line(transcript, *FIRST_NODES[1:])
    cluster.log_in(find_password(transcript))
    cluster.wait_healthy()
    cluster.push(REPOSITORY, TAG)


def test_a_stranger_can_neither_push_nor_pull(cluster):
    assert "--role" in cluster.members[0].try_shell(f"reghactl user add {USER}")[1]
    cluster.members[0].shell(f"reghactl user add {USER} --role pull")
    for login in (None, (USER, "guessed")):
        stranger = cluster.client.using(login=login, reuses_connection=False)
        with pytest.raises(StatusError, match="401"):
            stranger.pull(REPOSITORY, TAG)
        with pytest.raises(StatusError, match="401"):
            stranger.push(REPOSITORY, "planted", make_image("planted"))


def test_a_deletion_can_be_undone(cluster):
    """The shorter waits concern only pushes and requests that are still running."""
    node = cluster.members[0]
    cluster.push(REPOSITORY, "kept")
    node.edit(REGHA_CONF, "daily_at", r'grace = "1s"; settle = "1s"; \g<0>')
    node.shell("reghactl apply")
    wait_for("the deletion", lambda: node.try_shell(f"reghactl gc --delete-tag {REPOSITORY}:{TAG}")[0] == 0, 300, 1)
    node.shell("reghactl gc")
    with pytest.raises(StatusError, match="404"):
        cluster.pull(REPOSITORY, TAG)
    node.shell(f"reghactl undelete {REPOSITORY}:{TAG}")
    cluster.pull(REPOSITORY, TAG)


def read_everything(cluster, host):
    for tls in (None, ssl._create_unverified_context()):
        stranger = cluster.client.using(host=host, tls=tls, login=None, timeout_s=5, reuses_connection=False)
        for path in PATHS:
            with contextlib.suppress(*REQUEST_ERRORS):
                response = stranger.send("GET", path)
                yield f"{response.getheaders()} {response.body}"


def test_no_port_tells_a_stranger_a_name(cluster):
    """By now a collection has counted the repositories, and a login has failed."""
    assert REPOSITORY in cluster.members[0].shell("reghactl usage")
    answering = set()
    for node in cluster.members:
        for port in set(re.findall(r":(\d+) ", node.shell("ss -Hltn"))):
            for text in read_everything(cluster, f"{node.address}:{port}"):
                answering.add(int(port))
                assert not re.search(f"payroll|{TAG}|{USER}", text), f"port {port}: {text}"
    assert answering >= {5000, 5002, 9651}
    return f"the ports {sorted(answering)} answer"
