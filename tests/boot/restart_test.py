# SPDX-License-Identifier: GPL-2.0-or-later
"""After an update of libc, needrestart spares regha's units, and `reghactl node restart` restarts them."""

import contextlib

import pytest

from boot.nspawn_machine import Lan, root_with
from boot.operate import follow, under_load
from boot.recommended import CLIENT_ADDRESS, VIP, BootedNode
from boot.run import say
from paths import BUILD
from waiting import wait_for

DAEMONS = ("reghad", "regha-vrrp", "regha-net", "regha-launcher", "regha-issuer", "regha-registry@*")
IDLE_UNIT = "[Service]\nExecStart=/bin/sleep infinity\n"

pytestmark = pytest.mark.long


def pids(node, *units):
    found = set(node.run("systemctl", "show", "--value", "-p", "MainPID", *units).split()) - {"0"}
    assert len(found) == len(units), (units, found)
    return found


def restart_note(node):
    return "".join(line for line in node.try_shell("reghactl show health")[1].splitlines() if "restart-needed" in line)


def update_libc(node):
    node.shell('libc=$(echo /usr/lib/*/libc.so.6); cp "$libc" "$libc.new"; mv "$libc.new" "$libc"')
    node.shell("DEBIAN_FRONTEND=noninteractive needrestart -l -r a")
    wait_for("the note", lambda: "reghad" in restart_note(node), 300, 1)


@pytest.fixture(scope="module")
def single():
    """One node, with idle programs in the units of Garage and nginx."""
    with contextlib.ExitStack() as stack:
        node = BootedNode("n1", root_with(say, "needrestart"), Lan(stack, CLIENT_ADDRESS))
        stack.callback(node.close)
        node.open()
        for unit in ("garage", "regha-proxy"):
            node.write(f"/etc/systemd/system/{unit}.service", IDLE_UNIT)
        node.boot()
        node.install_regha(BUILD)
        node.shell(f"reghactl setup --yes --recommended --nodes n1={node.address} --vip {VIP} --directory /srv/images")
        node.shell("systemctl start garage regha-proxy")
        yield node


def test_single_node_leaves_a_foreign_garage_to_needrestart(single):
    own, foreign = pids(single, *DAEMONS, "regha-proxy"), pids(single, "garage")
    update_libc(single)
    assert pids(single, *DAEMONS, "regha-proxy") == own and pids(single, "garage") != foreign
    assert all(unit.removesuffix("@*") in restart_note(single) for unit in (*DAEMONS, "regha-proxy"))
    foreign = pids(single, "garage")
    assert "no other node serves" in follow("Update the system", single)
    assert not pids(single, *DAEMONS, "regha-proxy") & own and pids(single, "garage") == foreign
    wait_for("the end of the note", lambda: not restart_note(single))


def test_single_node_names_the_unit_that_fails(single):
    single.write("/etc/systemd/system/regha-proxy.service", IDLE_UNIT + "ExecStartPre=/bin/false\n")
    status, output = single.try_shell("systemctl daemon-reload; reghactl node restart")
    assert status == 1 and "regha-proxy.service did not restart" in output, output
    assert single.show_json("nodes")[0]["mode"] == "drained"


def test_single_node_spares_a_garage_that_is_marked_as_managed(single):
    single.write("/etc/systemd/system/garage.service", "# Written by reghactl setup.\n" + IDLE_UNIT)
    single.shell("""echo 'managed_directory = "/srv";' >>/etc/regha/regha.conf; systemctl daemon-reload""")
    before = pids(single, "garage")
    single.shell("cp /bin/sleep /bin/sleep.new; mv /bin/sleep.new /bin/sleep")
    assert "garage.service" in single.shell("DEBIAN_FRONTEND=noninteractive needrestart -l -r a")
    assert pids(single, "garage") == before
    single.shell("reghactl node restart")
    assert pids(single, "garage") != before


def test_cluster_is_updated_without_a_failed_request(open_cluster):
    def all_pids():
        return [pids(node, *DAEMONS, "regha-monitor", "garage") for node in cluster.members]

    with open_cluster(root=root_with(say, "needrestart")) as cluster, under_load(cluster.create()) as traffic:
        before = all_pids()
        cluster.on_all(update_libc)
        assert all_pids() == before
        cluster.members[1].run("reghactl", "node", "restart", seconds=3600)
        assert not any(old & new for old, new in zip(before, all_pids(), strict=True))
        assert not any(map(restart_note, cluster.members))
    return f"{traffic.count} images pushed and pulled without a failure"
