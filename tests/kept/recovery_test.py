# SPDX-License-Identifier: GPL-2.0-or-later
"""This build reads an earlier release's backup, grants and second site.

It also finishes the adoption, move and rebuild that the release began.
"""

import pytest

from kept import answers, script
from kept.recovery_stage import BACKUP, CONFIG, MOVE, REBUILD, STORE, Stage, check_images, check_push
from kept.releases import STAGE_MARKS, releases_with
from kept.stage import check
from waiting import wait_for

pytestmark = [*STAGE_MARKS, pytest.mark.plain]


@pytest.fixture(scope="module", params=releases_with("recovery"))
def nodes(request, build):
    with Stage(request.param, build=build) as nodes:
        yield nodes


def check_grants(nodes, facts):
    """bob may push to team/*, pull from base/* and list the catalog. Anybody may pull from public/*."""
    bob, anybody = nodes.log_in(facts["bob"]), nodes.log_in(None)
    allowed = bob.push("team/new"), bob.pull("base/os"), bob.catalog(), anybody.pull("public/tool")
    refused = bob.push("base/os"), bob.pull("other/app"), anybody.pull("base/os"), anybody.push("public/tool")
    check("the grants", allowed == (201, 200, 200, 200) and set(refused) == {401}, (allowed, refused))


def lacks_macs(nodes):
    return nodes.kept.name == "6e95bff9"


def newest_images(facts):
    return facts["snapshots"][max(facts["snapshots"])]


def test_backup_continues(nodes, facts):
    """The cluster still owns its backup, and seals new snapshots for the kept recovery key."""
    nodes.load("cluster", "backup")
    nodes.serve()
    check_grants(nodes, facts)
    nodes.shell("reghactl backup")
    names = {snapshot["name"] for snapshot in nodes.shell_json("reghactl -j backup list")["snapshots"]}
    check("the kept snapshots stay beside the new one", names > facts["snapshots"].keys(), names)
    nodes.shell(f"cp -a {BACKUP} /tmp/continued")
    script.verify(nodes.nodes[0], nodes.samples)
    metrics = set(facts["metrics"])
    wait_for("the backup's metrics", lambda: metrics.issubset(answers.metrics(nodes.nodes[0])), every=0.2)
    nodes.erase()
    nodes.shell(f"rm -r {BACKUP}; mv /tmp/continued {BACKUP}")
    nodes.shell(f"{REBUILD} --dry-run --snapshot {max(names)}", facts["recovery_key"])


def test_lost_cluster(nodes, facts):
    nodes.load("backup")
    accepted = f"--snapshot {max(facts['snapshots'])}" if lacks_macs(nodes) else ""
    nodes.shell(f"{REBUILD} {accepted}", facts["recovery_key"])
    nodes.serve()
    for name, images in facts["snapshots"].items():
        nodes.shell(f"reghactl restore --confirm --snapshot {name}")
        check_images(nodes.log_in(facts["admin"]), images)
    check_grants(nodes, facts)


def test_rebuild(nodes, facts):
    nodes.load("rebuild", "backup")
    nodes.serve()
    output = nodes.shell(f"reghactl backup init --force {BACKUP}; ! reghactl backup 2>&1")
    check("no snapshot is taken of a half-restored store", "restore" in output.splitlines()[-1], output)
    nodes.shell(f"reghactl restore {'--force' if lacks_macs(nodes) else ''}; reghactl backup")
    check_images(nodes.log_in(facts["admin"]), newest_images(facts))


def test_move(nodes, facts):
    nodes.load("move", "backup")
    nodes.serve()
    check_push(nodes.log_in(facts["admin"]), 405)
    wait_for("move-unfinished", lambda: "move-unfinished" in nodes.nodes[0].health_codes(own=True), every=0.2)
    nodes.shell(f"{MOVE}; rm -r {STORE}")
    client = nodes.log_in(facts["admin"])
    check_images(client, newest_images(facts) | facts["late"])
    check_push(client, 201)


def test_takeover_ends_with_a_move(nodes, facts):
    nodes.load("adoption")
    nodes.serve()
    nodes.shell(f"{MOVE}; rm -r {STORE}")
    client = nodes.log_in(facts["alice"])
    check_images(client, facts["adopted"])
    check_push(client, 201)
    check("clients log in as before", not client.realm, client.realm)
    check("the adoption has ended", not nodes.path("/etc/regha/adoption").exists())
    check("the original stays", nodes.path(f"/var/lib/regha-adopted{CONFIG}").read_text() == facts["old_config"])


def test_second_site(nodes, facts):
    nodes.load("second-site", "backup")
    nodes.serve()
    check_push(nodes.log_in(facts["site_admin"]), 405)
    nodes.shell("reghactl backup; reghactl backup promote")
    client = nodes.log_in(facts["site_admin"])
    check_images(client, newest_images(facts))
    check_push(client, 201)
