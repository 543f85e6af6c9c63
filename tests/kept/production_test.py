# SPDX-License-Identifier: GPL-2.0-or-later
"""This build uses the files that production_record.py has saved of an earlier release.

They are revisions, caches, the proxy's rules and web interface, the firewall's record, an unfinished setup, and the
adoption of a Compose project with a stand-in for Docker. This part runs Distribution 3, and the others run 2.8.
"""

import pytest

from kept import script
from kept.production_record import ADOPT, NETWORK, OVERRIDE, PAGE, PRIVATE, UPSTREAM_PASSWORD, WITH_DOCKER, Stage
from kept.recovery_record import OLD_LOGIN
from kept.recovery_stage import STORE, TREE, Client, check_images, check_push
from kept.releases import STAGE_MARKS, releases_with
from kept.stage import check
from waiting import wait_for

pytestmark = [*STAGE_MARKS, pytest.mark.plain]


@pytest.fixture(scope="module", params=releases_with("production"))
def nodes(request, build):
    with Stage(request.param, build=build) as nodes:
        yield nodes


@pytest.fixture(params=releases_with("production"))
def new_nodes(request, build):
    """A stage on which no other test has left a proxy or a registry running."""
    with Stage(request.param, build=build) as nodes:
        yield nodes


@pytest.mark.long
def test_private_cache(new_nodes):
    """reghad and the cache both use the kept login. The web interface comes from the node's copy."""
    new_nodes.load("private-cache")
    added = new_nodes.shell_json(f"cat {PRIVATE}/added.json")
    with new_nodes.make_upstream() as upstream:
        upstream.load_certificate(new_nodes.path(PRIVATE))
        upstream.login = "robot:another"
        upstream.start()
        new_nodes.shell(f"rm -r {STORE}/{TREE}/repositories/regha/web-interface")
        new_nodes.serve()
        new_nodes.start_proxy()
        new_nodes.wait_for_proxy("/", PAGE)
        new_nodes.shell("reghactl -t 90s wait 90s ready private")
        wait_for("the refusal", lambda: "the upstream rejects" in new_nodes.shell("reghactl show health"), 60, 0.3)
        upstream.login = f"robot:{UPSTREAM_PASSWORD}"
        ca_file = new_nodes.path("/etc/regha/ca.crt")
        client = Client(new_nodes.client, added["url"], "ci:" + added["passwords"]["ci"], ca_file)
        upstream.pull(lambda path, headers: client.request("GET", path, (), headers=headers).body, "new")


@pytest.mark.long
def test_draft(new_nodes):
    """A correction founds the cluster again, from the answers in draft.json."""
    new_nodes.load("draft")
    output = new_nodes.shell("reghactl setup --yes --vip 192.0.2.101 --dry-run")
    check("the answers", all(text in output for text in ("would start it over", "192.0.2.12", "carol")), output)


def test_compose_cutover(nodes, facts):
    """Only adoption.json has the project and the networks."""
    nodes.load("before-cutover")
    nodes.start_project()
    nodes.serve()
    nodes.shell(f"{ADOPT} --cutover")
    check("the relay", "regha-uplink" in nodes.shell(f"cat {OVERRIDE}"))
    check("the networks", NETWORK in nodes.shell("grep allowed_networks /etc/regha/regha.conf"))
    client = nodes.log_in(OLD_LOGIN)
    check_images(client, facts["adopted"])
    check_push(client, 201)


def test_way_back_from_compose(nodes):
    nodes.load("after-cutover")
    output = nodes.shell(f"{WITH_DOCKER} reghactl reset --force --dry-run")
    check("the override is to be removed", f"rm -f {OVERRIDE}" in output, output)


def test_firewall_record(nodes, facts):
    nodes.load("cluster")
    output = nodes.shell("reghactl reset --force --dry-run")
    check("the rules are regha's", facts["firewall"] and all(rule in output for rule in facts["firewall"]), output)


def test_running_cluster(nodes, facts):
    """The upstream is down, and the web interface must come from its image."""
    nodes.load("cluster")
    nodes.shell("rm -r /var/lib/regha-proxy")
    nodes.serve()
    nodes.start_proxy()
    nodes.wait_for_proxy("/private", "HTTP/1.1 410")
    nodes.wait_for_proxy("/", PAGE)
    check_images(nodes.log_in(facts["admin"], port=443), facts["images"])
    nodes.pull_from_cache(nodes.make_upstream())
    revisions = nodes.shell_json("reghactl -j revision list")["revisions"]
    for kept in facts["revisions"]:
        check(f"{kept} is listed", any(kept.items() <= revision.items() for revision in revisions), revisions)
    script.verify(nodes.nodes[0], nodes.samples, REVISION=str(facts["revisions"][1]["revision"]))
