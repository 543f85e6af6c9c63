# SPDX-License-Identifier: GPL-2.0-or-later
"""A denied client keeps trying while a node with `allowed_networks` loses its daemons and its firewall, and reboots."""

import contextlib
import shutil

import pytest

import denied_client
import engines
from boot.nspawn_machine import root_with
from boot.recommended import CLIENT_ADDRESS, VIP
from boot.run import say
from boot.traffic import enter_namespace, in_namespace
from processes import run
from waiting import wait_for

pytestmark = pytest.mark.long

DENIED = "10.0.0.201"
PORTS = (443, 5000, 5002)
FAULTS = (
    "systemctl restart nftables; systemctl reload nftables; systemctl stop nftables",
    "systemctl start firewalld; firewall-cmd --set-default-zone=trusted; firewall-cmd --complete-reload\n"
    "systemctl stop firewalld",
    "systemctl kill -s KILL regha-net reghad; nft flush ruleset",
    "systemctl restart regha-net reghad; nft flush ruleset",
    "systemctl stop regha-net; nft flush ruleset; systemctl start regha-net",
)


def stop_and_start(node):
    def time_of(unit, event):
        return int(node.shell(f"systemctl show --value -p {event}TimestampMonotonic {unit}"))

    node.shell("systemctl stop reghad; touch -d '1 hour ago' /run/regha/requirements")
    assert 0 < time_of("regha-launcher", "InactiveEnter") < time_of("regha-net", "ActiveExit")
    assert node.shell("systemctl start reghad; find /run/regha/requirements -mmin -10"), "the report counts as stale"


def test_denied_client_never_connects(open_cluster):
    def targets(source):
        return [(source, address, port) for address in (VIP, node.address) for port in PORTS]

    def enter():
        """Only for a thread of its own, which stays in the namespace."""
        enter_namespace(cluster.lan.name)
        return contextlib.nullcontext()

    def can_connect(target):
        return in_namespace(cluster.lan.name, denied_client.can_connect, contextlib.nullcontext, *target)

    def tables():
        return [word for word in node.shell("nft list tables").split() if word.startswith("regha_filter")]

    def wait_admitted(source):
        wait_for(source, lambda: all(map(can_connect, targets(source))), 120, 0.3)

    def wait_settled():
        wait_for("both tables", lambda: "regha_filter" in tables() and len(tables()) == 2, 60, 0.3)
        wait_admitted(CLIENT_ADDRESS)

    engines.unpack("nginx", "nginx")
    with open_cluster(root=root_with(say, "firewalld")) as cluster:
        cluster.boot("n1")
        (node,) = cluster.members = list(cluster.nodes.values())
        run("ip", "-n", cluster.lan.name, "address", "add", f"{DENIED}/24", "dev", "lan")
        shutil.copy(engines.UNPACKED / "usr/sbin/nginx", node.path("/usr/sbin"))
        node.shell(f"reghactl setup --recommended --yes --nodes {node.address} --vip {VIP} --directory /var/lib/images")
        node.shell("systemctl enable --now regha-proxy")
        wait_admitted(DENIED)
        key = f'allowed_networks = ( "{CLIENT_ADDRESS}" );'
        node.shell(f"sed -i 's/\\bconfig = /{key} &/' /etc/regha/regha.conf; reghactl apply")

        with denied_client.stays_denied(enter, targets(DENIED)):
            node.shell("reghactl setup --yes --node-proxy")
            for fault in FAULTS:
                wait_settled()
                node.shell(fault)
            wait_settled()
            stop_and_start(node)
            wait_settled()
            node.shut_down()
            node.power_on()
            wait_settled()
            cluster.wait_healthy()
            node.shell("reghactl reset --yes")
        assert tables() == []
