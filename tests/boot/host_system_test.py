# SPDX-License-Identifier: GPL-2.0-or-later
"""Setup on machines whose firewall, services or CA store differ from those of a plain Debian 12."""

import pytest

from boot.nspawn_machine import root_with
from boot.recommended import FIRST_NODES, VIP, find_join_line, find_password
from boot.run import say
from waiting import wait_for

pytestmark = pytest.mark.long

SETUP = f"reghactl setup --yes --open --no-tls --nodes 10.0.0.11 --vip {VIP}"
ZONES = {
    "n1": "--zone=dmz --add-interface=eth0",
    "n2": "--zone=work --add-source=10.0.0.8/29",
    "n3": "--zone=home --add-source=192.0.2.0/24",
}


def test_rules_reach_the_zones_in_use(open_cluster):
    def start_firewalld(node):
        node.shell(f"firewall-offline-cmd {ZONES[node.node_name]}; systemctl restart firewalld")
        wait_for("firewalld", lambda: node.status("firewall-cmd", "--state") == 0, 120, 1)

    def open_zones(node):
        return node.shell("cd /etc/firewalld/zones; grep -l 5000 *.xml").split()

    with open_cluster(root=root_with(say, "firewalld")) as cluster:
        cluster.boot(*FIRST_NODES)
        n1, n2, n3 = cluster.members = list(cluster.nodes.values())
        cluster.on_all(start_firewalld)
        n3.shell("firewall-cmd --add-port=5000/tcp; firewall-cmd --permanent --add-port=5002/tcp")
        output = n1.shell(f"{cluster.setup_command()} --open-firewall")
        assert "Warning: this machine" not in output
        assert "zones of firewalld" not in n2.shell(f"{find_join_line(output)} --open-firewall")
        assert "zones of firewalld: home\n" in n3.shell(f"{find_join_line(output)} --open-firewall")
        cluster.log_in(find_password(output))
        cluster.wait_healthy()
        cluster.push("app", "1")
        assert cluster.on_all(open_zones) == [["dmz.xml"], ["public.xml", "work.xml"], ["public.xml"]]

        for output in cluster.on_all(lambda node: node.shell("firewall-cmd --reload; reghactl setup --yes --dry-run")):
            assert "firewall-cmd" not in output
        cluster.wait_healthy()
        cluster.pull("app", "1")


@pytest.fixture
def node(open_cluster):
    with open_cluster() as cluster:
        cluster.boot("n1")
        yield cluster.nodes["n1"]


def test_missing_services_are_named_before_any_change(node):
    setup = f"{SETUP} --directory /var/lib/images"
    assert "Warning: this machine" not in node.shell(f"{setup} --dry-run")
    assert "lacks nftables" in node.shell(f"setpriv --bounding-set=-net_admin {setup} --dry-run")

    node.shell("systemctl mask --now dbus.socket dbus.service polkit.service")
    for command in ("adopt --yes", "setup --join -", "setup --yes --restore /missing"):
        assert "no working D-Bus" in node.try_shell(f"reghactl {command}")[1]

    node.shell("systemctl unmask dbus.socket dbus.service; systemctl start dbus")
    wait_for("systemd on the bus", lambda: node.status("busctl", "status", "org.freedesktop.systemd1") == 0)
    assert node.shell(setup).startswith("Warning: this machine has no working polkit")
    node.shell("systemctl unmask polkit; systemctl start polkit; reghactl wait 2m ready registry")


def test_ca_store_of_other_systems_is_trusted(node):
    node.shell(
        "rm -r /etc/ssl/certs; umask 077; echo secret-key >secret\n"
        "openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt -subj /CN=store "
        f"-addext subjectAltName=IP:{node.address}\n"
        "systemd-run openssl s_server -www -accept 9000 -key /root/tls.key -cert /root/tls.crt"
    )
    wait_for("the server", lambda: node.shell("ss -Hltn sport 9000"))
    setup = f"{SETUP} --dry-run --s3 https://{node.address}:9000 --access-key key --secret-file secret"
    for bundle in ("/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/var/lib/ca-certificates/ca-bundle.pem"):
        assert "cannot verify the certificate" in node.try_shell(setup)[1]
        node.write(bundle, node.read("/root/tls.crt"))
        assert "Setup would" in node.shell(setup)
        node.path(bundle).unlink()
