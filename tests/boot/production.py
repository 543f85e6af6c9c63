# SPDX-License-Identifier: GPL-2.0-or-later
"""The cluster of "A production cluster" in regha-start(7), made with that section's commands."""

import random
import re
import shutil
import ssl
import tempfile

import guide
from boot.dialogue import converse
from boot.disk import Disk
from boot.operate import REGHA_CONF, blocks, printed_password
from boot.pebble import SERVER, Pebble
from boot.production_root import make_production_root
from boot.recommended import (
    CLIENT_ADDRESS,
    COMMAND_TIMEOUT_S,
    FIRST_NODES,
    NAME,
    VIP,
    Node,
    RecommendedCluster,
    find_password,
)
from boot.run import expect
from processes import run
from registry_client import RegistryClient

PAGE, HEADING = guide.PAGE.with_name("regha-start.7.md"), "A PRODUCTION CLUSTER"
COMMANDS = "".join(blocks(HEADING, "sh", PAGE)).replace("\\\n", "").splitlines()
(RULES,) = blocks(HEADING, "nginx", PAGE)
NETWORKS, RETENTION = blocks(HEADING, "text", PAGE)
CERTBOT_COMMANDS = next(block for block in blocks(HEADING, "sh", PAGE) if "certbot" in block).splitlines()
INSTALL = COMMANDS[0]
DENIED_ADDRESS = "192.0.2.1"
WEB_FILES = {"index.html": "<title>Registry</title>\n", "js/app.js": random.Random(0).randbytes(1_200_000).hex()}
METADATA_DIRECTORY, BACKUP_DIRECTORY = "/srv/ssd", "/srv/backup"
NEW_NAME = "images.example.org"


class ProductionNode(Node):
    """Has a disk for Garage's metadata. Its ufw admits only ssh and the monitor, and regha is not yet installed."""

    def open(self):
        super().open()
        (self.folder / "metadata").mkdir()
        self.metadata_disk = Disk(self.folder / "metadata", 8192)
        self.undo.callback(self.metadata_disk.unmount)
        self.options.append(f"--bind={self.metadata_disk.path}:{METADATA_DIRECTORY}")

    def prepare(self, *arguments):
        super().prepare(*arguments)
        self.shell(f"ufw allow 22/tcp; ufw allow proto tcp from {CLIENT_ADDRESS} to any port 9651; ufw --force enable")

    def install_regha(self, regha):
        shutil.copy(regha, self.path("/root/regha_1_all.deb"))

    def type(self, script, backup=BACKUP_DIRECTORY, seconds=COMMAND_TIMEOUT_S):
        """Runs commands on a terminal, confirms their offers, and returns the output. Pebble is the ACME server."""
        script = script.replace("certificate certbot ", f"certificate certbot --server {SERVER} ")
        answers = {r"(?i)\[y/n\] $": "y", r"^Daily backup to .*: $": backup}
        command = f"set -e; export DEBIAN_FRONTEND=noninteractive\n{script}"
        status, output = converse(self, command, answers, seconds=seconds)
        expect(status == 0, f"{self.node_name}: {script[:200]}: status {status}: {output[-1500:]}")
        return output

    def add_below(self, pattern, line):
        """Edits regha.conf."""
        text, count = re.subn(rf"{pattern}.*\n", lambda found: found[0] + line, self.read(REGHA_CONF), count=1)
        expect(count == 1, f"no {pattern} in: {text}")
        self.path(REGHA_CONF).write_text(text)

    def resolve_names_to(self, address):
        self.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {self.name}\n{address} {NAME} {NEW_NAME}\n")

    def trust(self, certificate):
        self.write("/usr/local/share/ca-certificates/test.crt", certificate.read_text())
        self.shell("update-ca-certificates")

    def cut_power(self):
        self.unplug()
        self.metadata_disk.cut()
        super().cut_power()

    def shut_down(self):
        super().shut_down()
        self.metadata_disk.flush()

    def power_on(self):
        self.metadata_disk.remount()
        super().power_on()

    def reinstall(self):
        super().reinstall()
        self.metadata_disk.replace()


class ProductionCluster(RecommendedCluster):
    """`regha` is a native package. `client` uses port 443, and trusts only Pebble or regha's CA."""

    def __init__(self, regha, root=None):
        super().__init__(regha, root=root or make_production_root())
        self.nspawn_options = [f"--bind={self._make_directory()}:{BACKUP_DIRECTORY}"]
        self.pebble = self.enter_context(Pebble(self.lan.name, self._make_directory()))

    def _make_directory(self):
        return self.enter_context(tempfile.TemporaryDirectory(prefix="regha-production-"))

    def provision(self, *names):
        """Returns new machines."""
        self.boot(*names, node_class=ProductionNode)
        machines = [self.nodes[name] for name in names]
        for node in machines:
            node.resolve_names_to(VIP)
            node.trust(self.pebble.certificate)
        return machines

    def destroy(self, *names):
        for node in map(self.nodes.pop, names):
            node.cut_power()
            node.close()
            if node in self.members:
                self.members.remove(node)

    def point_names_to(self, address):
        self.pebble.point_names_to(address)
        self.client = self.client.using(address=address)
        for node in self.nodes.values():
            node.resolve_names_to(address)

    def create(self, uses_certbot=True, has_backup=True):
        run("ip", "-n", self.lan.name, "address", "add", DENIED_ADDRESS, "dev", "lan")
        self.pebble.start()
        self.pebble.point_names_to(VIP)
        first, *_ = self.members = self.provision(*FIRST_NODES)
        first.write("/root/rules.conf", RULES)
        for name, text in WEB_FILES.items():
            first.write(f"/root/dist/{name}", text)
        output = ""
        for command in COMMANDS:
            if command == "reghactl apply":
                first.add_below(r"\bconfig = ", NETWORKS)
                first.add_below(r"\bgc = \{", RETENTION)
            if uses_certbot or command not in CERTBOT_COMMANDS:
                output += first.type(command, BACKUP_DIRECTORY if has_backup else "")
        self.recovery_key = re.search(r"recovery key .*:\s+(\w{64})", output)[1] if has_backup else None
        self.ci_login = ("ci", printed_password(output))
        tls = self.pebble.trust() if uses_certbot else self.trust_own_ca()
        self.client = RegistryClient(self.lan.name, f"{NAME}:443", tls, ("admin", find_password(output)), address=VIP)
        self.wait_healthy()
        return self

    def trust_own_ca(self):
        return ssl.create_default_context(cadata=self.members[0].read("/etc/regha/ca.crt"))
