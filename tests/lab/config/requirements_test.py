# SPDX-License-Identifier: GPL-2.0-or-later
"""Each kind of requirement, removed from n2, shows in the health of n1. The tests stand in for the timer."""

import contextlib
import pathlib
import re
import socket

import pytest

from default_cluster import RolesCluster
from lab import ADDRESSES, VIP
from shared_config import COMMAND_S, path_of, run
from waiting import wait_for

UNIT = pathlib.Path(__file__).parents[3] / "etc/systemd/regha-requirements.service"
CAPABILITIES = "-all" + "".join(f",+{name.lower()}" for name in re.findall(r"CAP_(\w+)", UNIT.read_text()))
DROP_IN = "/etc/systemd/system/regha-registry@registry.service.d/regha-directory.conf"
NEW_ADDRESS = ADDRESSES["n4"]
STAND_INS = {
    "systemctl": """case "$*" in
        *firewalld* | *docker-registry* | *is-*proxy*) exit 1 ;;
        *"is-enabled regha-drain"*) [ ! -e /run/disabled ] ;;
        *"enable --now regha-drain"*) rm /run/disabled ;;
        esac""",
    "apt-get": 'echo "$*" >>/run/apt-calls',
}

pytestmark = [pytest.mark.cluster(make=RolesCluster), pytest.mark.steps]


def shell(node, script, status=0):
    done = node.run("sh", "-ec", f"PATH=/etc/stand-ins:$PATH; {script}", check=False, seconds=COMMAND_S)
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


def check(node):
    shell(node, f"setpriv --bounding-set={CAPABILITIES} reghactl setup --check-node")


def notes(cluster):
    lines = cluster.nodes[0].ctl("show", "health", check=False).stdout.splitlines()
    return "\n".join(line for line in lines if "[requirement-unmet]" in line)


def expect_note(cluster, cause, remedy):
    check(cluster.nodes[1])
    pattern = rf"note: node n2: .*{cause}.*\(on n2\) .*{remedy}"
    wait_for(f"the note on {cause}", lambda: re.search(pattern, notes(cluster)), 60, every=0.2)


@contextlib.contextmanager
def changed(node, change, undo):
    shell(node, change)
    try:
        yield
    finally:
        shell(node, undo)


def with_systemd(node):
    return changed(node, "mkdir -p /run/systemd/system", "rm -r /run/systemd")


def use_certbot(cluster, authenticator):
    shell(cluster.nodes[0], "mkdir -p /etc/regha/certbot")
    cluster.nodes[0].write("/etc/regha/certbot/registry.ini", f"authenticator = {authenticator}\n")
    run(cluster.nodes[0], "apply")


def test_file(cluster):
    expect_note(cluster, "write access to the images", "setup --directory")
    for node in cluster.nodes:
        shell(node, f"install -D /dev/null {DROP_IN}; mkdir /etc/stand-ins")
        for name, body in STAND_INS.items():
            node.write(f"/etc/stand-ins/{name}", f"#!/bin/sh\n{body}\n", 0o755)
        check(node)
    wait_for("no note", lambda: not notes(cluster), 60, every=0.2)


def test_program(cluster):
    n2 = cluster.nodes[1]
    program = re.search(r'command = \( "(.*?)"', shell(n2, "reghad -t --dump"))[1]
    with changed(n2, f"mount --bind /dev/null {program}", f"umount {program}"):
        expect_note(cluster, f"{program} is missing", "install ")


def test_unit(cluster):
    n2 = cluster.nodes[1]
    with with_systemd(n2):
        shell(n2, "touch /run/disabled")
        expect_note(cluster, "regha-drain.service", "systemctl enable --now regha-drain")
        assert "changes no setting" in shell(n2, "reghactl setup --prepare --tls", 1)
        assert "is prepared" in shell(n2, "reghactl setup --prepare --yes")
    wait_for("no note", lambda: not notes(cluster), 60, every=0.2)


def test_mount(cluster):
    with changed(cluster.nodes[1], "echo 'nas:/images /media/registry nfs defaults' >/etc/fstab", "rm /etc/fstab"):
        expect_note(cluster, "/media/registry.*is not mounted", "mount its file system")


def test_failed_and_stale_checks(cluster):
    n2 = cluster.nodes[1]
    shell(n2, "unshare -m sh -c 'mount -t tmpfs none /etc/regha; ! reghactl setup --check-node'")
    wait_for("the failure", lambda: "n2: the check of the requirements failed" in notes(cluster), 60, every=0.2)
    shell(n2, "touch -d '11 minutes ago' /run/regha/requirements")
    wait_for("the age", lambda: "n2: the requirements have not been checked" in notes(cluster), 60, every=0.2)


def test_only_the_operators_command_installs_a_package(cluster):
    n2 = cluster.nodes[1]
    use_certbot(cluster, "dns-example")
    with with_systemd(n2):
        expect_note(cluster, "dns-example is missing", "python3-certbot-dns-example")
        shell(n2, "test ! -e /run/apt-calls")
        assert "dns-example is missing" in shell(n2, "reghactl setup --prepare --yes", 1)
    assert "install python3-certbot-dns-example" in shell(n2, "cat /run/apt-calls")


def test_occupied_port(cluster):
    n2 = cluster.nodes[1]
    assert "TCP 80 " not in shell(n2, "reghad -t")
    use_certbot(cluster, "standalone")
    assert "TCP 80 " in shell(n2, "reghad -t")
    with n2.inside_network():
        listener = socket.create_server(("", 80))
    with listener:
        expect_note(cluster, "port 80 is in use", "stop that program")


def test_node_proxy_waits_for_all_nodes(cluster):
    n2 = cluster.nodes[1]
    assert "needs systemd" in shell(n2, "reghactl setup --yes --node-proxy", 1)
    overlay = "install -D /dev/null /run/top/nginx; mount -t overlay -o lowerdir=/run/top:/usr/sbin x /usr/sbin"
    with with_systemd(n2), changed(n2, overlay, "umount -l /usr/sbin"):
        output = shell(n2, "reghactl setup --yes --node-proxy", 1)
    assert "enable --now regha-proxy" in output and "--prepare --node-proxy" in output and "node n1" in output
    assert "nodeproxy" not in path_of(n2, "/etc/docker/registry/config.yml").read_text()


@pytest.mark.long
def test_firewall_follows_the_cluster(cluster):
    """n1 has the operator's rules, and n2 and n3 those of setup."""
    n1, n2, n3 = cluster.nodes

    def rules(node):
        shell(node, "touch -d '1 minute ago' /run/regha/applied.conf")
        check(node)
        return shell(node, "ufw show added")

    use_certbot(cluster, "dns-example")
    subnet = "allow from 192.0.2.0/24"
    for node in cluster.nodes:
        shell(node, f"ufw {subnet}; ufw --force enable")
    for node in (n2, n3):
        shell(node, "iptables -A ufw-not-local -d 192.0.2.250 -j DROP")
        shell(node, f"reghactl setup --yes --open-firewall; ufw delete {subnet}")
        shell(node, "iptables -D ufw-not-local -d 192.0.2.250 -j DROP")  # A reload would have removed it.
    assert f"-d {VIP}/32 -j RETURN" in shell(n2, "iptables -S ufw-not-local")
    own_rule = f"ufw allow from {NEW_ADDRESS} to any port 9651 proto tcp"
    shell(n2, own_rule)
    untouched = rules(n1)

    use_certbot(cluster, "standalone")
    run(n1, "node", "add", "n4", NEW_ADDRESS)
    for node in (n2, n3):
        listing = rules(node)
        assert f"from {NEW_ADDRESS} to any port 9652" in listing and "80/tcp" in listing
    assert rules(n1) == untouched

    run(n1, "node", "remove", "n4", "--force")
    assert re.findall(f".*{NEW_ADDRESS}.*", rules(n2)) == [own_rule]
    assert NEW_ADDRESS not in rules(n3)

    shell(n2, "ufw delete allow 80/tcp")
    expect_note(cluster, "ufw allow 80/tcp", "setup --open-firewall")
    assert "ufw allow 80/tcp" in shell(n2, "reghactl setup --prepare --yes", 1)

    for rule in ("deny 79:81/tcp", "deny WWW", subnet, "deny from 192.0.2.250 to any port 5000"):
        with changed(n2, f"ufw {rule}; sed -i '/ 80.tcp/d' /etc/regha/local/ufw-rules", f"ufw delete {rule}"):
            assert "allow 80/tcp" not in rules(n2), rule
    assert "leaves these out" in shell(n2, "ufw deny 80/tcp; reghactl setup --prepare --yes --open-firewall", 1)
    assert "allow 80/tcp" not in shell(n2, "reghactl setup --yes --open-firewall >/dev/null 2>&1; ufw show added")
    shell(n2, "cd /etc/regha/local; rm ufw-rules; reghactl setup --yes --open-firewall; grep 9652 ufw-rules")

    shell(n1, "ufw deny 9652")  # The subnet's rule comes first, and still admits the nodes.
    assert "leaves these out" not in shell(n1, "reghactl setup --yes --open-firewall 2>&1")
