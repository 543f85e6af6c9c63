# SPDX-License-Identifier: GPL-2.0-or-later
"""Three booted machines on which setup creates Garage. Each has a disk for it that loses unflushed writes."""

import concurrent.futures
import fcntl
import json
import os
import re
import shutil
import struct

from booted_cluster import CLIENT_ADDRESS, VIP, BootedCluster
from machine import PACKAGES, Lan, cached, codename, in_root, make_root, run
from operate import blocks
from own_garage import BareNode
from run import BUILD, ROOT, from_lab, say
from traffic import Client, in_namespace

DIRECTORY = "/var/lib/garage"
DISK_MIB = 1024
# ext4 stops at once, and writes neither its journal nor cached data.
FS_IOC_SHUTDOWN, WITHOUT_LOG_FLUSH = 0x8004587D, struct.pack("I", 2)


def make_garage_package(directory):
    return directory / run(ROOT / "etc/garage-package", from_lab("garage.find()"), cwd=directory).strip()


def root_with_python():
    """Ansible needs Python on the hosts."""

    def fill(directory):
        run("cp", "-a", make_root(say), directory, seconds=600)
        shutil.copy("/etc/resolv.conf", directory / "etc")
        in_root(directory, "apt-get", "update", "-q")
        in_root(directory, "apt-get", "install", "-q", "-y", "--no-install-recommends", "python3-apt")
        (directory / "etc/resolv.conf").unlink()

    return cached(f"ansible-{codename()}", [PACKAGES], say, fill)


class StoreNode(BareNode):
    def prepare(self):
        self.open()
        self.image, self.disk = self.folder / "disk.img", self.folder / "disk"
        self.disk.mkdir()
        self.options.append(f"--bind={self.disk}:{DIRECTORY}")
        self.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {self.name}\n")
        self.write("/etc/apt/apt.conf.d/90yes", 'APT::Get::Assume-Yes "true";\n')
        run("truncate", f"--size={DISK_MIB}M", self.image)
        run("mkfs.ext4", "-qF", "-b", "4096", "-N", "100000", "-E", "assume_storage_prezeroed=1", self.image)
        self.mount_disk()
        self.undo.callback(run, "umount", "--lazy", self.disk)
        self.boot()
        self.install(BUILD)
        self.run("/usr/lib/regha/after-install")

    def install_garage(self, package):
        self.run("dpkg", "--install", f"/root/{os.path.basename(shutil.copy(package, self.root / 'root'))}")

    def mount_disk(self):
        """Takes a new loop device, because another mount namespace can still hold the stopped file system."""
        device = run("losetup", "--find", "--show", self.image).strip()
        try:
            run("mount", device, self.disk)
        finally:
            run("losetup", "--detach", device)  # takes effect when the file system is unmounted

    def cut_disk(self):
        fd = os.open(self.disk, os.O_RDONLY)
        try:
            fcntl.ioctl(fd, FS_IOC_SHUTDOWN, WITHOUT_LOG_FLUSH)
        finally:
            os.close(fd)

    def power_on(self):
        run("umount", "--lazy", self.disk)
        self.mount_disk()
        super().power_on()


class TokenClient(Client):
    """Gets a token for each request, as a registry with roles demands."""

    def _authorization(self, path):
        repository = re.match(r"/v2/(.*?)/(blobs|manifests)/", path)[1]
        issuer = Client(self.namespace, self.address, 5002)
        issuer.tls, issuer.login = self.tls, self.login
        _, data = issuer._request("GET", f"/token?service=regha-issuer&scope=repository:{repository}:pull,push", 200)
        return {"Authorization": f"Bearer {json.loads(data)['token']}"}


class StoreCluster(BootedCluster):
    def open(self):
        root = root_with_python()
        self.lan = Lan(self.undo, CLIENT_ADDRESS)
        self.nodes = {name: StoreNode(name, root, self.lan) for name in ("n1", "n2", "n3")}
        for node in self.nodes.values():
            self.undo.callback(node.close)
        self.on_all(StoreNode.prepare)
        self.client = TokenClient(self.lan.name, VIP)

    def on_all(self, work):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(work, self.nodes.values()))

    def log_in(self, password):
        self.members = list(self.nodes.values())
        self.client.trust(self.nodes["n1"].read("/etc/regha/ca.crt"))
        self.client.login = ("admin", password)
        self.wait_healthy()

    def push(self, repository, tag):
        in_namespace(self.lan.name, self.client.push, repository, tag)

    def pull(self, repository, tag):
        in_namespace(self.lan.name, self.client.pull, repository, tag)

    def install_rclone(self, node):
        """Takes the endpoint, the region and the keys from config.yml, as the guide says."""
        config, text = node.read("/etc/docker/registry/config.yml"), blocks("BACK UP AND RESTORE", "text")[0]
        keys = {"endpoint": "regionendpoint", "region": "region"}
        keys |= {"access_key_id": "accesskey", "secret_access_key": "secretkey"}
        for key, source in keys.items():
            value = re.search(rf"^ +{source}: ['\"]?([^'\"\s]+)", config, re.M)[1]
            text = re.sub(rf"^{key} = .*", f"{key} = {value}", text, flags=re.M)
        shutil.copy(shutil.which("rclone"), node.root / "usr/bin")
        node.write("/root/.config/rclone/rclone.conf", text, 0o600)
