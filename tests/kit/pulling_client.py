# SPDX-License-Identifier: GPL-2.0-or-later
"""A client of a `DefaultCluster` that answers each Basic or Bearer challenge, and repeats nothing else."""

from cluster import REGISTRY
from default_cluster import USER
from oci import digest
from registry_client import Command, RegistryClient


class PullingClient(Command):
    """Starts without a token, as a new `docker pull` does. It uploads to lab/uploads."""

    def __init__(self, cluster, connect_timeout_s=None):
        client = RegistryClient(cluster.client, REGISTRY, cluster.tls, (USER, cluster.password), timeout_s=30)
        super().__init__(client.using(connect_timeout_s=connect_timeout_s), "lab/uploads")

    def request(self, *arguments, **options):
        """Each request has its own connection. The answer to its challenge uses that too, to reach the same node."""
        with self:
            return super().request(*arguments, **options)

    def pull_image(self, image):
        self.request("GET", f"/v2/lab/{image.name}/manifests/latest", 200)
        for digits in image.blobs:
            body = self.request("GET", f"/v2/lab/{image.name}/blobs/sha256:{digits}", 200).body
            assert digest(body) == f"sha256:{digits}", f"wrong image {image.name}"
