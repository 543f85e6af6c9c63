# SPDX-License-Identifier: GPL-2.0-or-later
"""Clusters whose stores have small file systems, and a client that remembers what was acknowledged."""
import contextlib
import hashlib
import http.client
import json
import os
import random

import garage
import kernel
import minio
import shared_directory
from cluster import Cluster
from lab import VIP
from waiting import wait_for

MIB = 1 << 20
DISK_MIB = 256
MANIFEST_TYPE = "application/vnd.oci.image.manifest.v1+json"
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
        super().configure(registry_extra=self.registry_extra + 'gc = { settle = "1s"; }; ',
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


class SmallStandbyGarage(SmallGarage):
    mode = "active-standby"


def digest_of(chunks):
    found = hashlib.sha256()
    for chunk in chunks:
        found.update(chunk)
    return f"sha256:{found.hexdigest()}"


class Client:
    """Never retries. `acknowledged` has the digest behind each path whose upload got status 201."""

    def __init__(self, cluster):
        self._machine, self.acknowledged = cluster.client, {}

    def _send(self, method, path, body=None, address=VIP, **headers):
        """The response, with its `content`; None if the connection failed."""
        with contextlib.closing(http.client.HTTPConnection(address, 5000, timeout=120)) as connection:
            try:
                with self._machine.inside_network():
                    connection.connect()
                connection.request(method, path, body, {"Accept": MANIFEST_TYPE, **headers})
                response = connection.getresponse()
                response.content = response.read()
            except (OSError, http.client.HTTPException):
                return None
        return response

    def starts_upload(self, address=VIP):
        response = self._send("POST", "/v2/lab/empty/blobs/uploads/", address=address)
        return response and response.status

    def _put(self, target, body, path, digest, **headers):
        response = self._send("PUT", target, body, **headers)
        if response and response.status == 201:
            self.acknowledged[path] = digest
        return bool(response) and response.status == 201

    def push_blob(self, repository, size_bytes):
        """Streams new random bytes. Returns their descriptor, or None if they were not acknowledged."""
        seed = os.urandom(16)

        def chunks():
            generator = random.Random(seed)
            return (generator.randbytes(min(MIB, size_bytes - done)) for done in range(0, size_bytes, MIB))

        digest = digest_of(chunks())
        started = self._send("POST", f"/v2/{repository}/blobs/uploads/")
        if started and started.status == 202 and self._put(
                f"{started.getheader('Location')}&digest={digest}", chunks(), f"/v2/{repository}/blobs/{digest}",
                digest, **{"Content-Length": str(size_bytes)}):
            return {"mediaType": "application/octet-stream", "digest": digest, "size": size_bytes}
        return None

    def push(self, repository, tag, size_bytes):
        config = self.push_blob(repository, 100)
        layer = config and self.push_blob(repository, size_bytes)
        if not layer:
            return False
        manifest = json.dumps(
            {"schemaVersion": 2, "mediaType": MANIFEST_TYPE, "config": config, "layers": [layer]}).encode()
        path = f"/v2/{repository}/manifests/{tag}"
        return self._put(path, manifest, path, digest_of([manifest]), **{"Content-Type": MANIFEST_TYPE})

    def lost(self, repository=""):
        """A message for each acknowledged path that cannot be pulled whole. A restart may cut one attempt."""
        def is_whole(path, digest):
            response = self._send("GET", path)
            return response and response.status == 200 and digest_of([response.content]) == digest

        return [f"lost image: {path}" for path, digest in self.acknowledged.items()
                if path.startswith(f"/v2/{repository}") and not any(is_whole(path, digest) for _ in range(3))]
