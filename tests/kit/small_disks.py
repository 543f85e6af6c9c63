# SPDX-License-Identifier: GPL-2.0-or-later
"""Clusters whose stores have small file systems, and a client that remembers what was acknowledged."""
import contextlib
import os
import random

import garage
import kernel
import minio
import shared_directory
from cluster import Cluster
from lab import VIP
from oci import digest, manifest_of
from registry_client import CONNECTION_ERRORS, REQUEST_ERRORS, RegistryClient
from waiting import wait_for

MIB = 1 << 20
DISK_MIB = 256
REFUSED = 405


def mount_disk(path):
    """Call before the nodes have power, so that they see the mount."""
    path.mkdir()
    kernel.mount("tmpfs", str(path), "tmpfs", options=f"mode=755,size={DISK_MIB}m,nr_inodes=20000")
    return path


def free_mib(disk):
    status = os.statvfs(disk)
    return status.f_bavail * status.f_frsize / MIB


@contextlib.contextmanager
def filled(*disks, leave_mib=0):
    """Another program's file takes the space of these disks."""
    for disk in disks:
        with open(disk / "filler", "wb") as file:
            while (excess := int((free_mib(disk) - leave_mib) * MIB)) > 0:
                with contextlib.suppress(OSError):  # the store may have written meanwhile
                    os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, excess)
    try:
        yield
    finally:
        for disk in disks:
            (disk / "filler").unlink()


class SmallDisks:
    """`disks` has the data disk of each node, or the one shared directory."""

    mode = "active-active"

    def configure(self, **_):
        super().configure(registry_extra=self.registry_extra + 'gc = { settle = "1s"; keep_deleted = "0s"; }; ',
                          extra='policy = { readonly_hold = "2s"; };\n')
        for node in self.nodes:
            path = node.etc / "regha/regha.conf"
            path.write_text(path.read_text().replace("active-active", self.mode))

    def wait_writable(self, seconds=60):
        client = Client(self)
        for node in self.serving_nodes():
            wait_for(f"{node.name} to accept pushes", lambda node=node: client.starts_upload(node.address) == 202,
                     seconds, every=0.5)
        wait_for("the VIP to accept pushes", lambda: client.starts_upload() == 202, 30, every=0.2)

    def wait_refusing(self):
        client = Client(self)
        for address in (*(node.address for node in self.serving_nodes()), VIP):
            wait_for(f"{address} to refuse pushes", lambda address=address: client.starts_upload(address) == REFUSED,
                     30, every=0.1)

    def serving_nodes(self):
        return self.nodes if self.mode == "active-active" else [self.wait_primary()]


class SmallGarage(SmallDisks, garage.GarageCluster):
    registry_extra = ""

    def make_minio(self, _):
        self.disks = [mount_disk(node.disk / "data") for node in self.nodes]
        self.metadata_disks = [mount_disk(node.disk / "meta") for node in self.nodes]
        return garage.Garage(self)


class SmallMinio(SmallDisks, Cluster):
    registry_extra = 'mode = "active-active"; '

    def make_minio(self, _):
        self.disks = [mount_disk(node.disk / "d1") for node in self.nodes]
        return minio.Minio(self)


class SmallDirectory(SmallDisks, shared_directory.DirectoryCluster):
    registry_extra = 'mode = "active-active"; '

    def make_minio(self, _):
        store = shared_directory.SharedDirectory(self)
        self.disks = [mount_disk(store.directory)]
        return store


class SmallPrebuiltGarage(SmallGarage):
    """Runs Garage 2.2, which acknowledges a write to a full disk. Garage 2.5 refuses it."""

    def make_minio(self, cluster):
        store = super().make_minio(cluster)
        store.program = garage.require("prebuilt")
        return store


class SmallStandbyGarage(SmallGarage):
    mode = "active-standby"


class Client:
    """Never retries. `acknowledged` has the digest behind each path whose upload got status 201."""

    def __init__(self, cluster):
        self._client = RegistryClient(cluster.client, f"{VIP}:5000", timeout_s=120, reuses_connection=False)
        self.acknowledged = {}

    def starts_upload(self, address=VIP):
        """The status, or None if the connection failed."""
        with contextlib.suppress(*CONNECTION_ERRORS):
            return self._client.using(host=f"{address}:5000").request("POST", "/v2/lab/empty/blobs/uploads/").status
        return None

    def push_blob(self, repository, size_bytes):
        """Streams new random bytes. Returns their descriptor, or None if they were not acknowledged."""
        seed = os.urandom(16)

        def chunks():
            generator = random.Random(seed)
            return (generator.randbytes(min(MIB, size_bytes - done)) for done in range(0, size_bytes, MIB))

        command, blob = self._client.command(repository), digest(chunks())
        try:
            command.finish_upload(command.start_upload(), blob, chunks(), {"Content-Length": size_bytes})
        except REQUEST_ERRORS:
            return None
        self.acknowledged[f"/v2/{repository}/blobs/{blob}"] = blob
        return {"mediaType": "application/octet-stream", "digest": blob, "size": size_bytes}

    def push(self, repository, tag, size_bytes):
        config = self.push_blob(repository, 100)
        layer = config and self.push_blob(repository, size_bytes)
        if not layer:
            return False
        manifest = manifest_of(config, [layer])
        try:
            self._client.command(repository).put_manifest(tag, manifest)
        except REQUEST_ERRORS:
            return False
        self.acknowledged[f"/v2/{repository}/manifests/{tag}"] = digest(manifest)
        return True

    def lost(self, repository=""):
        """A message for each acknowledged path that cannot be pulled whole. A restart may cut one attempt."""
        def is_whole(path):
            with contextlib.suppress(*REQUEST_ERRORS):
                return digest(self._client.request("GET", path, 200).body) == self.acknowledged[path]
            return False

        return [f"lost image: {path}" for path in self.acknowledged
                if path.startswith(f"/v2/{repository}") and not any(is_whole(path) for _ in range(3))]
