# SPDX-License-Identifier: GPL-2.0-or-later
"""The node proxy on the machines of the lab, with a real nginx and the script proxy_units in place of systemd."""

import shutil
import socket

import engines
from lab import VIP
from paths import ROOT
from shared_config import ADMIN, COMMAND_S, SharedCluster, run
from token_client import TokenClient
from waiting import wait_for

LIB = "/usr/local/lib/regha"
SYSTEMCTL = f"{LIB}/systemctl"
NAME, PASSWORD = "registry.example.org", "chosen password"
HOSTS = f"127.0.0.1 localhost\n{VIP} {NAME}\n"


def install(cluster):
    engines.unpack("nginx", "nginx")
    files = cluster.shared / "lib"
    files.mkdir()
    shutil.copy(ROOT / "etc/nginx/nginx.conf", files)
    shutil.copy(ROOT / "etc/proxy-control", files)
    shutil.copy(ROOT / "tests/kit/proxy_units", files / "systemctl")
    shutil.copy(engines.UNPACKED / "usr/sbin/nginx", files)
    script = f"""mount -t tmpfs -o mode=755 lib /usr/local/lib; cp -a /media/lib {LIB}
        cp -a /usr/sbin /tmp; mv {LIB}/nginx /tmp/sbin; mount --bind /tmp/sbin /usr/sbin"""
    for node in cluster.nodes:
        node.run("sh", "-ec", script)


def start(node):
    node.run("mkdir", "-p", "/run/regha/proxy", "/var/lib/regha-proxy")
    for unit in ("proxy", "update"):
        node.spawn(SYSTEMCTL, unit, log=node.log(unit))


def wait_for_verdict(node, pulls, pushes, index=0):
    def matches():
        row = node.ctl_json("show", "registries")[index]
        return pulls in row["pull_check"] and pushes in row["push_check"]

    wait_for(f"the verdicts {pulls!r} and {pushes!r}", matches, 90, 1)


class OneNode(SharedCluster):
    def __init__(self, **options):
        super().__init__(nodes=("n1",), registry_version=3, **options)

    def start_and_wait(self):
        (node,) = self.nodes
        node.write("/etc/hosts", HOSTS)
        node.write("/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n")
        run(node, "certificate", "install", "--own-ca", "--public-name", NAME)
        node.run(ADMIN, "user", "add", "admin", "--password-stdin", text_in=PASSWORD, seconds=COMMAND_S)
        run(node, "user", "enable-roles", "--node-proxy", "--force")
        node.run(ADMIN, "init")
        self.start()
        install(self)
        start(node)
        self.wait_in_sync()
        self.admin = TokenClient(self.client, f"https://{VIP}:443", f"admin:{PASSWORD}", node.etc / "regha/ca.crt")
        self.admin.realm = f"{self.admin.url}/auth/token"
        wait_for_verdict(node, "no image", "works")
        assert self.admin.push("regha/any") == 201
        return node

    def listen(self, address):
        with self.client.inside_network():
            return socket.create_server(address)

    def set_rules(self, text, *options, status=0):
        (self.shared / "rules.conf").write_text(text)
        return run(self.nodes[0], "proxy", "rules", "/media/rules.conf", *options, status=status)
