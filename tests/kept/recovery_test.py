#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""This build reads an earlier release's backup and grants, and finishes the adoption, move and rebuild that it began.

recovery_test.py BUILD [RELEASE [PART...]]. Needs root. Exit status 77: skipped.
"""

import json
import sys

import answers
import script
import stage
from recovery_stage import ADOPT, BACKUP, CONFIG, MOVE, REBUILD, STORE, Stage, check_images, check_push
from stage import check

# isort: split
from machine import wait_for


def check_grants(nodes, facts):
    """bob may push to team/*, pull from base/* and list the catalog. Anybody may pull from public/*."""
    bob, anybody = nodes.log_in(facts["bob"]), nodes.log_in(None)
    allowed = bob.push("team/new"), bob.pull("base/os"), bob.catalog(), anybody.pull("public/tool")
    refused = bob.push("base/os"), bob.pull("other/app"), anybody.pull("base/os"), anybody.push("public/tool")
    check("the grants", allowed == (201, 200, 200, 200) and set(refused) == {401}, (allowed, refused))


def newest_images(facts):
    return facts["snapshots"][max(facts["snapshots"])]


def backup_continues(nodes, facts):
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
    wait_for("the backup's metrics", lambda: metrics.issubset(answers.metrics(nodes.nodes[0])), 30, every=0.2)
    nodes.erase()
    nodes.shell(f"rm -r {BACKUP}; mv /tmp/continued {BACKUP}")
    nodes.shell(f"{REBUILD} --dry-run --snapshot {max(names)}", facts["recovery_key"])


def lost_cluster(nodes, facts):
    nodes.load("backup")
    nodes.shell(REBUILD, facts["recovery_key"])
    nodes.serve()
    for name, images in facts["snapshots"].items():
        nodes.shell(f"reghactl restore --confirm --snapshot {name}")
        check_images(nodes.log_in(facts["admin"]), images)
    check_grants(nodes, facts)


def rebuild(nodes, facts):
    nodes.load("rebuild", "backup")
    nodes.serve()
    output = nodes.shell(f"reghactl backup init --force {BACKUP}; ! reghactl backup 2>&1")
    check("no snapshot is taken of a half-restored store", "restore" in output.splitlines()[-1], output)
    nodes.shell("reghactl restore; reghactl backup")
    check_images(nodes.log_in(facts["admin"]), newest_images(facts))


def move(nodes, facts):
    nodes.load("move", "backup")
    nodes.serve()
    check_push(nodes.log_in(facts["admin"]), 405)
    wait_for("move-unfinished", lambda: "move-unfinished" in nodes.nodes[0].health_codes(own=True), 30, every=0.2)
    nodes.shell(f"{MOVE}; rm -r {STORE}")
    client = nodes.log_in(facts["admin"])
    check_images(client, newest_images(facts) | facts["late"])
    check_push(client, 201)


def adoption(nodes, facts):
    nodes.load("adoption")
    nodes.serve()
    nodes.shell(f"{ADOPT}; rm -r {STORE}")
    client = nodes.log_in(facts["alice"])
    check_images(client, facts["adopted"])
    check_push(client, 201)
    check("clients log in as before", not client.realm, client.realm)
    check("the adoption has ended", not nodes.path("/etc/regha/adoption").exists())
    check("the original stays", nodes.path(f"/var/lib/regha-adopted{CONFIG}").read_text() == facts["old_config"])


def adoption_is_undone(nodes, facts):
    nodes.load("adoption")
    nodes.shell("reghactl reset --yes --force")
    check("the original is back", nodes.path(CONFIG).read_text() == facts["old_config"])


def second_site(nodes, facts):
    nodes.load("second-site", "backup")
    nodes.serve()
    check_push(nodes.log_in(facts["site_admin"]), 405)
    nodes.shell("reghactl backup; reghactl backup promote")
    client = nodes.log_in(facts["site_admin"])
    check_images(client, newest_images(facts))
    check_push(client, 201)


PARTS = (backup_continues, lost_cluster, rebuild, move, adoption, adoption_is_undone, second_site)


def run(nodes, all_parts=PARTS):
    by_name = {part.__name__: part for part in all_parts}
    parts = [by_name[name] for name in sys.argv[3:]] or all_parts
    return stage.run_parts(parts, nodes, json.loads((nodes.samples / "facts.json").read_text()))


if __name__ == "__main__":
    stage.main(run, "recovery", Stage)
