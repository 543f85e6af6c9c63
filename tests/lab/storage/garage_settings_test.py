# SPDX-License-Identifier: GPL-2.0-or-later
"""Every node reports a garage.toml that is not durable, wherever the file is, until Garage restarts with a fix."""
import functools

import pytest

from ledger import Client, Image
from recipe import RPC_SECRET, GarageRecipe
from waiting import wait_for

# The recipe of earlier releases.
pytestmark = pytest.mark.cluster(make=functools.partial(
    GarageRecipe, without=("data_fsync", "metadata_auto_snapshot_interval", "bootstrap_peers")))
OLD_CODES = {"garage-not-durable", "garage-recovery-unprepared"}


def garage_codes(node):
    return {code for code in node.health_codes(own=True) if code.startswith("garage-")}


def wait_codes(node, codes):
    wait_for(f"the codes {codes} on {node.name}", lambda: garage_codes(node) == codes, 90, 0.2)


def test_every_node_warns_and_serves(cluster):
    assert all("set data_fsync = true" in output for output in cluster.setup_output[1:]), "a join must only warn"
    for node in cluster.nodes:
        wait_codes(node, OLD_CODES)
        outputs = (node.shell("reghactl setup --yes 2>&1"), node.run("reghad", "-t").stderr,
                   node.shell("setpriv --reuid regha --regid regha --groups docker-registry reghad -t 2>&1"),
                   node.ctl("show", "health", check=False).stdout)
        for output in outputs:
            assert "set data_fsync = true at the top of /etc/garage.toml" in output
            assert 'set metadata_auto_snapshot_interval = "6h" and bootstrap_peers =' in output
        assert RPC_SECRET not in "".join(outputs) + node.shell("cat /run/regha/garage") + node.log_text()
    client, image = Client(cluster.client), Image("app", "v1")
    client.push(image)
    assert not client.find_damage(image)


def test_issues_end_with_the_restart_of_garage(cluster):
    node = cluster.nodes[2]
    node.shell("""sed -i '1i data_fsync = true\\nmetadata_auto_snapshot_interval = "6h"' /etc/garage.toml""")
    assert "changed after Garage started; restart Garage" in node.run("reghad", "-t").stderr
    _, pid = node.kill("reghad")
    node.wait_pid("reghad", other_than=pid)
    wait_codes(node, OLD_CODES)
    node.kill("garage")  # An orderly stop takes ten seconds.
    cluster.run_with_ids(node, cluster.set_peers)
    wait_codes(node, set())
    assert "Garage" not in node.run("reghad", "-t").stderr


def test_setup_warns_about_another_admin_address(cluster):
    node = cluster.nodes[1]
    for address, is_warned in (("[::]:3903", False), ("127.0.0.1:4903", True), (f"{node.address}:3903", True)):
        output = node.shell(f"sed 's/127.0.0.1:3903/{address}/' /etc/garage.toml >/tmp/copy; "
                            "reghactl setup --yes --dry-run --garage-config /tmp/copy 2>&1")
        assert ('set api_bind_addr = "127.0.0.1:3903" under [admin]' in output) == is_warned


def test_file_is_found_through_the_process(cluster):
    node = cluster.nodes[2]
    node.kill("garage")
    node.shell("sed -i /^data_fsync/d /etc/garage.toml; mv /etc/garage.toml '/srv/my garage'")
    wait_codes(node, {"garage-unchecked"})
    for command, path in (("GARAGE_CONFIG_FILE='/srv/my garage' exec garage", "/srv/my garage"),
                          ("cd /srv; GARAGE_CONFIG_FILE=/absent exec garage -c 'my garage'", "my garage"),
                          ("exec garage '--config=/srv/./my garage'", "/srv/./my garage")):
        server = node.spawn("sh", "-c", f"PATH=/usr/local/bin; {command} server")
        wait_for(f"the issue for {path}",
                 lambda: f"data_fsync = true at the top of {path}," in "".join(node.own_health()), 90, 0.2)
        node.kill("garage")
        server.wait(30)
