# SPDX-License-Identifier: GPL-2.0-or-later
"""Booted machines with an existing MinIO, for what the cluster of recommended.py cannot show."""
import concurrent.futures
import contextlib
import io
import json
import os
import shutil
import subprocess
import zipfile

from first_pull import minio
from machine import Lan, Machine, MachineError, in_root, make_root, run, wait_for
from recommended import ADDRESSES, CLIENT_ADDRESS, COMMAND_TIMEOUT_S, VIP, find_join_line
from run import BUILD, expect, say
from traffic import Client, in_namespace

ACCESS_KEY, SECRET_KEY = "registry", "a-long-secret-key"
JOURNAL_LINES = int(os.environ.get("REGHA_LAB_LINES", "15"))
MINIO_UNIT = """[Unit]
After=network.target
[Service]
EnvironmentFile=/etc/default/minio
ExecStart=/usr/local/bin/minio server --quiet $MINIO_VOLUMES
Restart=always
[Install]
WantedBy=multi-user.target
"""
MINIO_SETTINGS = f"""MINIO_VOLUMES="http://10.0.0.{{11...14}}:9000/srv/minio"
MINIO_ROOT_USER={ACCESS_KEY}
MINIO_ROOT_PASSWORD={SECRET_KEY}
"""


class Node(Machine):
    def __init__(self, node_name, root, lan):
        super().__init__(say, root, lan, ADDRESSES[node_name])
        self.node_name = node_name

    def prepare(self, minio_program, package):
        """Boots a machine that runs MinIO, and installs the package, or the build if `package` is None."""
        self.open()
        (self.folder / "minio").mkdir()
        self.options += [f"--bind-ro={minio_program}:/usr/local/bin/minio", f"--bind={self.folder}/minio:/srv/minio"]
        self.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {self.name}\n")
        self.write("/etc/default/minio", MINIO_SETTINGS, 0o600)
        self.write("/etc/systemd/system/minio.service", MINIO_UNIT)
        in_root(self.root, "systemctl", "enable", "minio")
        self.boot()
        if package:
            self.install_package(package)
        else:
            self.install(BUILD)
            self.run("/usr/lib/regha/after-install")

    def install_package(self, package):
        shutil.copy(package, self.root / "root/regha.deb")
        self.shell("DEBIAN_FRONTEND=noninteractive apt-get install -q -y --reinstall /root/regha.deb")

    def try_shell(self, script):
        """Returns the exit status and the output of a script, which bash reads from a file like a typed line."""
        self.write("/root/script", script, 0o600)
        return self.output("bash", "-ec", "cd /root && . ./script", seconds=COMMAND_TIMEOUT_S)

    def shell(self, script):
        status, output = self.try_shell(script)
        expect(status == 0, f"{self.node_name}: {script.strip()[:200]}: status {status}: {output[-1200:]}")
        return output

    def read(self, path):
        return (self.root / path.lstrip("/")).read_text()

    def show_json(self, *words):
        return json.loads(self.run("reghactl", "-j", "show", *words))

    def wipe(self):
        """Leaves the machine as if regha had just been installed. Its storage server keeps running."""
        self.shell("systemctl stop regha-drain; systemctl disable --now reghad regha-drain; "
                   "find /etc/regha /etc/docker/registry /var/lib/regha /run/regha -mindepth 1 -delete; "
                   "systemd-tmpfiles --create")

    def set_link(self, state):
        """Changes the switch's port, so that the node keeps its carrier as in a network partition."""
        port = f"to-{self.name[-10:]}"
        run("ip", "-n", self.lan.name, "link", "set", port, *(("master", "lan") if state == "up" else ("nomaster",)))


class BootedCluster:
    """Four machines with a distributed MinIO. regha is installed on all, and `members` have joined."""

    def __init__(self, package=None):
        self.package, self.undo = package, contextlib.ExitStack()
        self.nodes, self.members, self.notes = {}, [], []

    def open(self):
        root, program = make_root(lambda text: say("   " + text)), minio()
        self.lan = Lan(self.undo, CLIENT_ADDRESS)
        for name in ADDRESSES:
            self.nodes[name] = Node(name, root, self.lan)
            self.undo.callback(self.nodes[name].close)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda node: node.prepare(program, self.package), self.nodes.values()))
        for address in ADDRESSES.values():
            wait_for(f"MinIO at {address}", lambda url=f"http://{address}:9000/minio/health/cluster":
                     self._curl(url).returncode == 0, 120, 0.2)
        self.client = Client(self.lan.name, VIP)

    def close(self):
        self.undo.close()

    def _curl(self, *words, data=None):
        return subprocess.run(["ip", "netns", "exec", self.lan.name, "curl", "-sS", "--fail-with-body", "-m", "30", *words],
                              input=data, capture_output=True, check=False)

    def add_s3_user(self, access_key, secret_key):
        """Uses MinIO's import of accounts, the only way to add one that needs no encrypted request."""
        archive = io.BytesIO()
        with zipfile.ZipFile(archive, "w") as files:
            files.writestr("iam-assets/users.json", json.dumps({access_key: {"secretKey": secret_key, "status": "enabled"}}))
            files.writestr("iam-assets/user_mappings.json", json.dumps({access_key: {"version": 1, "policy": "readwrite"}}))
        done = self._curl("-X", "PUT", "--data-binary", "@-", "--aws-sigv4", "aws:amz:us-east-1:s3",
                          "-u", f"{ACCESS_KEY}:{SECRET_KEY}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                          f"http://{ADDRESSES['n1']}:9000/minio/admin/v3/import-iam", data=archive.getvalue())
        expect(done.returncode == 0, f"MinIO does not add {access_key}: {done.stdout + done.stderr}")

    def set_up(self, options):
        """Runs setup on n1 for the nodes n1 to n3, and returns its output."""
        first = self.nodes["n1"]
        first.write("/root/secret", SECRET_KEY + "\n", 0o600)
        nodes = " ".join(f"{name}={ADDRESSES[name]}" for name in ("n1", "n2", "n3"))
        self.members = [first]
        return first.shell(f"reghactl setup --yes --address {VIP} --nodes '{nodes}' --access-key {ACCESS_KEY} "
                           f"--secret-file /root/secret {options}")

    def paste_join_line(self, output, *names):
        """Runs the line that a command has printed on each of these nodes."""
        for node in (self.nodes[name] for name in names):
            node.shell(find_join_line(output))
            if node not in self.members:
                self.members.append(node)

    def push(self, repository, tag):
        in_namespace(self.lan.name, self.client.push, repository, tag)

    def pull(self, repository, tag):
        in_namespace(self.lan.name, self.client.pull, repository, tag)

    def wait_healthy(self, seconds=180):
        for node in self.members:
            try:
                wait_for(f"a healthy {node.node_name}", lambda node=node: node.status("reghactl", "nagios") == 0, seconds, 0.5)
            except MachineError as error:
                raise MachineError(f"{error}: {node.output('reghactl', 'show', 'health')[1]}") from None

    def print_journals(self):
        for node in self.members:
            if node.leader:
                lines = node.output("journalctl", "--output=short-precise", "--no-hostname", "--unit=regha*")[1].splitlines()
                lines = [line[:300] for line in lines if "http.request" not in line]
                say("\n".join(f"    {node.node_name}: {line}" for line in lines[-JOURNAL_LINES:]))
