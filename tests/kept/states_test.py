# SPDX-License-Identifier: GPL-2.0-or-later
"""Each special state has its health code and its refusals, and a snapshot from it rebuilds into a serving cluster."""

import pytest

from kept.formats_record import ADOPT
from kept.recovery_stage import BACKUP, REBUILD, STORE, check_images, check_push
from kept.releases import STAGE_MARKS, releases_with
from kept.stage import check
from kept.states_stage import SNAPSHOT_STATES, Stage
from waiting import wait_for

pytestmark = [*STAGE_MARKS, pytest.mark.plain]

CODES = {state: f"{state}-unfinished" for state in ("adoption", "move", "rebuild", "drill")}
CODES["second site"] = "second-site"
DRILL = f"reghactl setup -y --restore {BACKUP} --drill --directory /srv/moved --vip 192.0.2.101 --nodes n1=192.0.2.11"


@pytest.fixture(scope="module", params=releases_with("states"))
def nodes(request, build):
    with Stage(request.param, build=build) as nodes:
        yield nodes


def wait_for_states(nodes, *expected):
    def states():
        health = nodes.shell("reghactl show health || true")
        return health and {state for state, code in CODES.items() if f"[{code}" in health}

    wait_for(f"the states {expected}", lambda: states() == set(expected), 60, every=0.2)


def check_refusals(nodes, state):
    wait_for_states(nodes, state)
    for command in nodes.shell_json("reghactl help --json"):
        if state in command["refusals"]:
            output = nodes.shell(f"! reghactl {command['example']} --yes 2>&1")
            check(f"{command['name']} is refused in a {state}", command["refusals"][state] in output, output)


def rebuild(nodes, state, snapshot):
    nodes.erase()
    output = nodes.shell(f"reghactl setup --yes --restore {BACKUP} 2>&1", snapshot["key"])
    check("only an adoption warns", ("images may be missing" in output) == (state == "adoption"), output)
    nodes.serve()
    check_refusals(nodes, "rebuild")
    nodes.shell("reghactl restore")
    if state in ("adoption", "takeover"):  # The clients trust the old registry's certificate.
        nodes.shell(f"cp {nodes.shell_json('reghactl -j certificate show')['path']} /etc/ssl/site.crt")
    client = nodes.log_in(snapshot["login"])
    check_images(client, snapshot["images"])
    check_push(client, 201)
    nodes.shell(f"reghactl backup init {BACKUP} --key-stdin --force; reghactl backup", snapshot["key"])
    wait_for_states(nodes)


@pytest.mark.parametrize(
    "state", [pytest.param(state, marks=() if state == "adoption" else pytest.mark.long) for state in SNAPSHOT_STATES]
)
def test_kept_snapshot(nodes, facts, state):
    nodes.load(state)
    rebuild(nodes, state, facts[state])


@pytest.mark.long
@pytest.mark.parametrize("state", SNAPSHOT_STATES)
def test_own_snapshot(nodes, state):
    rebuild(nodes, state, nodes.write_snapshot(state))


@pytest.mark.long
def test_refusals(nodes, facts):
    for state in ("adoption", "move", "second site"):
        nodes.enter(state)
        check_refusals(nodes, state)
    nodes.enter("takeover")
    nodes.shell("reghactl store move --yes --directory /srv/moved")
    wait_for_states(nodes)
    nodes.load("move")
    nodes.shell(DRILL, facts["move"]["key"])
    nodes.start()
    check_refusals(nodes, "drill")


@pytest.mark.long
def test_the_cutover_writes_a_snapshot(nodes):
    key = nodes.write_snapshot("adoption")["key"]
    nodes.shell(f"{ADOPT} --cutover")
    nodes.erase()
    output = nodes.shell(f"{REBUILD} --dry-run 2>&1", key)
    check("the newest snapshot is from after the cutover", STORE in output and "cutover" not in output, output)


@pytest.mark.long
def test_an_adoption_for_port_443_rebuilds_with_the_node_proxy(nodes):
    """The lab has no nginx, so only the files are checked."""
    config = "/etc/regha/registry/config.yml"
    key = nodes.write_snapshot("adoption")["key"]
    nodes.shell(rf"sed -i 's/^\( *\)reghaport: .*/\1reghaport: 443\n\1reghaproxy: true/' {config}")
    nodes.shell("reghactl apply; reghactl backup")
    nodes.erase()
    nodes.shell(f"unshare -m sh -ec 'mount -t tmpfs sbin /usr/sbin; cp /bin/true /usr/sbin/nginx; {REBUILD}'", key)
    text = nodes.path(config).read_text()
    check("the node proxy serves pushes", "nodeproxy: true" in text and "readonly" not in text, text)
