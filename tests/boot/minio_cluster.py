# SPDX-License-Identifier: GPL-2.0-or-later
"""Booted machines with an existing MinIO. That store is independent of the node list."""
import io
import json
import os
import ssl
import subprocess
import tarfile
import time
import zipfile

from boot import distribution
from boot.first_pull import minio
from boot.nspawn_machine import Lan, in_root, make_root
from boot.recommended import ADDRESSES, CLIENT_ADDRESS, COMMAND_TIMEOUT_S, VIP, BootedCluster, BootedNode
from boot.run import expect, say
from boot.traffic import LAYER_BYTES
from oci import image_of, make_config
from paths import BUILD
from processes import run
from registry_client import CONNECTION_ERRORS, RegistryClient, authorization
from waiting import wait_for

ACCESS_KEY, SECRET_KEY = "registry", "a-long-secret-key"
PORT, SPARE_ADDRESS = 9000, "10.0.0.15"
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


class MinioNode(BootedNode):
    def prepare(self, minio_program, regha, needs_registry):
        """Boots a machine that runs MinIO, and installs `regha`, which is a package or a build directory."""
        self.open()
        self.drive = self.folder / "minio"
        self.drive.mkdir()
        self.options += [f"--bind-ro={minio_program}:/usr/local/bin/minio", f"--bind={self.drive}:/srv/minio"]
        self.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {self.name}\n")
        self.write("/etc/default/minio", MINIO_SETTINGS, 0o600)
        self.start_minio()
        if needs_registry:
            distribution.install(self)
        self.install_regha(regha)

    def start_minio(self):
        self.write("/etc/systemd/system/minio.service", MINIO_UNIT)
        in_root(self.root, "systemctl", "enable", "minio")
        self.boot()

    def cut_power(self):
        self.unplug()
        self.power_off(orderly=False)
        self._clear_network()

    def power_on(self):
        self._connect()
        self.boot()

    def wipe(self):
        """Leaves the machine as if regha had just been installed. Its storage server keeps running."""
        self.shell("systemctl stop regha-drain; systemctl disable --now reghad regha-drain; "
                   "find /etc/regha /etc/docker/registry /var/lib/regha /run/regha -mindepth 1 -delete; "
                   "systemd-tmpfiles --create")

    def set_link(self, state):
        """Changes the switch's port, so that the node keeps its carrier as in a network partition."""
        membership = ("master", "lan") if state == "up" else ("nomaster",)
        run("ip", "-n", self.lan.name, "link", "set", self.switch_port, *membership)


class MinioCluster(BootedCluster):
    """Four machines with a distributed MinIO. regha is installed on all, and `members` have joined."""

    node_class = MinioNode

    def __init__(self, regha=BUILD, minimal_root=None, nspawn_options=()):
        """With `minimal_root`, `regha` is the self-contained package."""
        super().__init__()
        self.regha, self.minimal_root, self.nspawn_options = regha, minimal_root, nspawn_options

    def find_root(self):
        return self.minimal_root or make_root(lambda text: say("   " + text))

    def prepare_node(self, node, program):
        node.prepare(program, self.regha, not self.minimal_root)

    def _add(self, node):
        self.nodes[node.node_name] = node
        node.options += self.nspawn_options
        self.callback(node.close)

    def open(self):
        root, program = self.find_root(), minio()
        self.lan = Lan(self, CLIENT_ADDRESS)
        for name in ADDRESSES:
            self._add(self.node_class(name, root, self.lan))
        self.on_all(lambda node: self.prepare_node(node, program), self.nodes.values())
        self.wait_for_all_drives()
        self.client = RegistryClient(self.lan.name, f"{VIP}:5000", reuses_connection=False, answers_challenge=False)

    def boot_spare(self):
        """A fifth machine, with regha's programs and without MinIO."""
        node = BootedNode("spare", self.find_root(), self.lan, SPARE_ADDRESS)
        self._add(node)
        node.open()
        node.boot()
        node.install_regha(self.regha)
        return node

    def wait_for_all_drives(self, seconds=600):
        """A server allows its own maintenance only if the other three drives are online, and none is healing."""
        for address in ADDRESSES.values():
            url = f"http://{address}:{PORT}/minio/health/cluster?maintenance=true"
            wait_for(f"all drives at {address}", lambda: self._curl(url).returncode == 0, seconds, 0.2)

    def _curl(self, *words, data=None):
        """A later -m in `words` replaces the timeout."""
        argv = ["ip", "netns", "exec", self.lan.name, "curl", "-sS", "--fail-with-body", "-m", "30", *words]
        return subprocess.run(argv, input=data, capture_output=True, check=False)

    def _put(self, path, data=b"", *options):
        return self._curl(*options, "-X", "PUT", "--data-binary", "@-", "--aws-sigv4", "aws:amz:us-east-1:s3",
                          "-u", f"{ACCESS_KEY}:{SECRET_KEY}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                          f"http://{ADDRESSES['n1']}:{PORT}/{path}", data=data)

    def create_bucket(self, name):
        wait_for(f"the bucket {name}", lambda: self._put(name).returncode == 0, 60, 0.5)

    def enable_versioning(self, bucket):
        text = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
        done = self._put(f"{bucket}?versioning=", text)
        expect(done.returncode == 0, f"MinIO does not enable versioning: {done.stdout + done.stderr}")

    def put_objects(self, bucket, contents):
        """`contents` has the bytes for each key. MinIO extracts them from one archive."""
        archive = io.BytesIO()
        with tarfile.open(fileobj=archive, mode="w") as files:
            for key, data in contents.items():
                member = tarfile.TarInfo(key)
                member.size, member.mtime = len(data), int(time.time())
                files.addfile(member, io.BytesIO(data))
        options = ("-m", str(COMMAND_TIMEOUT_S), "-H", "x-amz-meta-snowball-auto-extract: true")
        done = self._put(f"{bucket}/objects.tar", archive.getvalue(), *options)
        expect(done.returncode == 0, f"MinIO does not extract the archive: {done.stdout + done.stderr}")

    def add_s3_user(self, access_key, secret_key):
        """Uses MinIO's import of accounts, the only way to add one that needs no encrypted request."""
        archive = io.BytesIO()
        with zipfile.ZipFile(archive, "w") as files:
            files.writestr("iam-assets/users.json",
                           json.dumps({access_key: {"secretKey": secret_key, "status": "enabled"}}))
            files.writestr("iam-assets/user_mappings.json",
                           json.dumps({access_key: {"version": 1, "policy": "readwrite"}}))
        done = self._put("minio/admin/v3/import-iam", archive.getvalue())
        expect(done.returncode == 0, f"MinIO does not add {access_key}: {done.stdout + done.stderr}")

    @staticmethod
    def setup_command():
        nodes = ",".join(map("=".join, ADDRESSES.items()))
        return f"reghactl setup --yes --vip {VIP} --nodes {nodes} --access-key {ACCESS_KEY} --secret-file /root/secret"

    def create(self):
        """All four nodes, with setup's defaults."""
        self.open()
        self.members = list(self.nodes.values())
        self.members[0].write("/root/secret", SECRET_KEY, 0o600)
        return self.set_up_and_join()

    def set_up(self, options):
        """Runs setup on n1 for the nodes n1 to n3, and returns its output."""
        first = self.nodes["n1"]
        first.write("/root/secret", SECRET_KEY + "\n", 0o600)
        nodes = " ".join(f"{name}={ADDRESSES[name]}" for name in ("n1", "n2", "n3"))
        self.members = [first]
        return first.shell(f"reghactl setup --yes --address {VIP} --nodes '{nodes}' --access-key {ACCESS_KEY} "
                           f"--secret-file /root/secret {options}")

    def trust(self, ca_pem):
        """The client uses plain HTTP until this is called."""
        self.client = self.client.using(tls=ssl.create_default_context(cadata=ca_pem))

    def push(self, repository, tag):
        command = self.client.command(repository)
        image = image_of(make_config(os.urandom(8).hex()), os.urandom(LAYER_BYTES))
        for blob in image.blobs:
            command.upload(blob)
        command.put_manifest(tag, image.manifest)

    def pull(self, repository, tag):
        self.client.pull(repository, tag)

    def ping(self, login, address, timeout_s=60):
        """The response of one node to GET /v2/. The certificate names no node, so it is not verified."""
        tls = self.client.tls and ssl._create_unverified_context()
        client = self.client.using(host=f"{address}:5000", tls=tls, timeout_s=timeout_s)
        return client.send("GET", "/v2/", headers=authorization(login))

    def ping_status(self, login, address, timeout_s=60):
        try:
            return self.ping(login, address, timeout_s).status
        except CONNECTION_ERRORS:
            return None
