# SPDX-License-Identifier: GPL-2.0-or-later
"""Pushes and pulls tiny images with a new connection for each request, so that load balancing spreads one push."""
from oci import digest, image_of
from registry_client import RegistryClient, StatusError

CONFIG = b"{}"


def manifest(layer):
    return image_of(CONFIG, layer).manifest


class PushClient:
    def __init__(self, machine, host):
        self.api = RegistryClient(machine, f"{host}:5000", reuses_connection=False)

    def has_blob(self, repository, data):
        return self.api.request("HEAD", f"/v2/{repository}/blobs/{digest(data)}").status == 200

    def push(self, repository, tag, layer):
        """Whether the push was acknowledged. The requests are those of docker and podman, without retries."""
        command = self.api.command(repository)
        try:
            for data in (layer, CONFIG):
                if not self.has_blob(repository, data):
                    command.finish_upload(command.patch(command.start_upload(), data), digest(data))
            command.put_manifest(tag, manifest(layer))
        except StatusError:
            return False
        return True

    def pulls(self, repository, tag, layer):
        return (self.api.request("GET", f"/v2/{repository}/manifests/{tag}").body == manifest(layer) and
                self.api.request("GET", f"/v2/{repository}/blobs/{digest(layer)}").body == layer)
