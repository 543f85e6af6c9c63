# SPDX-License-Identifier: GPL-2.0-or-later
"""A registry client that records which pushes were acknowledged, and checks that they can be pulled whole."""
import json
import random

from lab import VIP
from oci import digest, image_of
from registry_client import REQUEST_ERRORS, RegistryClient

# Garage keeps the smallest in its metadata, and splits the largest into blocks.
LAYER_BYTES = (1_000, 40_000, 300_000, 2_500_000)


class Image:
    """Its bytes follow from its name, so they need not be kept."""

    def __init__(self, repository, tag):
        self.repository, self.tag = repository, tag

    def __repr__(self):
        return f"{self.repository}:{self.tag}"

    def content(self):
        generator = random.Random(repr(self))
        layer = generator.randbytes(generator.choice(LAYER_BYTES))
        return image_of(json.dumps({"name": repr(self)}).encode(), layer)


class Client:
    """Another thread can cut the connection of `command`, the latest push."""

    def __init__(self, machine):
        self._client, self.command = RegistryClient(machine, f"{VIP}:5000", timeout_s=30, reuses_connection=False), None

    def request(self, path):
        return self._client.request("GET", path, 200)

    def push(self, image, tag=None):
        self.command = self._client.command(image.repository)
        self.command.push(tag or image.tag, image.content())

    def read_manifest(self, repository, tag):
        return self.request(f"/v2/{repository}/manifests/{tag}").body

    def find_damage(self, image):
        """Pulls by tag, and returns what is wrong, or None."""
        content = image.content()
        try:
            found = [self.read_manifest(image.repository, image.tag)]
            found += [self.request(f"/v2/{image.repository}/blobs/{digest(blob)}").body for blob in content.blobs]
        except REQUEST_ERRORS as error:
            return f"lost image {image}: {error!r}"
        return None if found == [content.manifest, *content.blobs] else f"wrong image {image}: other bytes"
