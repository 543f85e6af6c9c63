# SPDX-License-Identifier: GPL-2.0-or-later
"""Publishing on a node without a shared configuration: no lockout, no lost rollback, no stuck node."""
import json

import pytest

import registry
from bundles import bundle
from cluster import Cluster
from scenario import require
from shared_config import COMMAND_S, REGHA_CONF, SharedCluster, edit, path_of, run
from waiting import wait_for

CONFIG = registry.PATH
USERS = "/etc/docker/registry/htpasswd"


class LoneNode(SharedCluster):
    start_and_wait = Cluster.start_and_wait

    def __init__(self):
        super().__init__(nodes=("n1",))


pytestmark = pytest.mark.cluster(make=LoneNode)


def wait_settled(node):
    wait_for("a bundle", lambda: bundle(node)["generation"] and not bundle(node)["differs"], 30, every=0.1)


def test_first_bundle(cluster, repeat):
    node = cluster.nodes[0]
    for _ in range(4 * repeat):
        node.stop(60)
        node.run("rm", "-rf", "/var/lib/regha/bundles", "/run/regha")
        node.start()
        wait_settled(node)
        require(bundle(node)["generation"] == 1, f"the first bundle was incomplete: {bundle(node)}")


def test_unreadable_file(cluster):
    node = cluster.nodes[0]
    wait_settled(node)
    before = path_of(node, CONFIG).read_text()
    node.write("/etc/private/users", "# nobody\n", 0o600)
    edit(node, CONFIG, "", "auth:\n  htpasswd:\n    realm: lab\n    path: /etc/private/users\n")
    require("cannot read the configuration files" in run(node, "bundle", "publish", status=6), "an unreadable file was published")
    path_of(node, CONFIG).write_text(before)
    wait_for("the node to recover", lambda: "nothing to publish" in node.ctl("bundle", "publish", check=False).stdout,
             30, every=0.5)


@pytest.mark.long
def test_lockout(cluster):
    node = cluster.nodes[0]
    wait_settled(node)
    run(node, "user", "add", "alice")
    users = path_of(node, USERS).read_text()
    wait_for("the probe to log in", lambda: "read" in json.dumps(node.ctl_json("show", "probes")) and
             "storage not checked" not in node.ctl("show", "probes").stdout, 30, every=0.3)
    path_of(node, USERS).unlink()
    require("missing on this node" in run(node, "bundle", "publish", status=6), "a vanished file was published")
    cluster.write(USERS, "# nobody\n", 0o640, "docker-registry")
    for _ in range(2):  # the retry must be rolled back as well
        require("credentials rejected" in run(node, "apply", status=1), "a lockout passed its trial")
        wait_for("the probe to log in again", lambda: "credentials rejected" not in node.ctl("show", "probes").stdout, 30, every=0.3)
    require("bundle retry" in node.ctl("show", "health", check=False).stdout, "health does not advise bundle retry")
    require("rollback is off" in run(node, "bundle", "publish"), "the answer hides that rollback is off")
    cluster.write(USERS, users, 0o640, "docker-registry")
    edit(node, REGHA_CONF, "", 'policy = { forget = "6m"; };\n')
    for is_changed in (True, False):
        require(json.loads(node.ctl("-j", "apply", seconds=COMMAND_S).stdout) == {"changed": is_changed}, "wrong result")
