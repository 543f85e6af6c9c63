# SPDX-License-Identifier: GPL-2.0-or-later
"""One node with a config.yml as a migration keeps it: MinIO over plain HTTP, default redirects, and no roles."""

import socket
import ssl

import minio
import oci
import registry
from cluster import REGISTRY
from lab import ADDRESSES
from node import Node
from registry_client import RegistryClient
from shared_config import SharedCluster, run
from waiting import wait_for

STORAGE = f"http://{ADDRESSES['n1']}:9000"
CONFIG = registry.configuration(STORAGE).replace("  redirect:\n    disable: true\n", "")


class KeptRegistry(SharedCluster):
    def __init__(self, **options: object) -> None:
        super().__init__(nodes=("n1",), **options)

    def configure(self, **options: object) -> None:
        super().configure(**options)
        self.write(registry.PATH, CONFIG, 0o640, "docker-registry")

    def start_and_wait(self) -> Node:
        (node,) = self.nodes
        store = minio.Minio(self)
        store.start(node, "/srv/d1")
        wait_for("MinIO", lambda: store.is_ready(node), 90, every=0.1)
        store.make_bucket(node)
        super().start_and_wait()
        self.user = RegistryClient(self.client, REGISTRY)
        self.user.push("regha/any", "latest", oci.make_image("probe"))
        return node

    def listen(self, address: tuple[str, int]) -> socket.socket:
        with self.client.inside_network():
            return socket.create_server(address)

    def install_certificate(self) -> None:
        run(self.nodes[0], "certificate", "install", "--own-ca")
        self.user = self.user.using(tls=ssl.create_default_context(cafile=self.nodes[0].etc / "regha/ca.crt"))

    def request_download(self) -> tuple[int, str]:
        """The status of a new blob's download, and the origin that it is redirected to."""
        data = b"a layer"
        with self.user.command("app") as command:
            command.upload(data)
            response = command.request("GET", f"blobs/{oci.digest(data)}")
        return response.status, response.getheader("Location", "")[: len(STORAGE)]
