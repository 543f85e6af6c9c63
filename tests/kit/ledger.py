# SPDX-License-Identifier: GPL-2.0-or-later
"""A registry client that records which pushes were acknowledged, and checks that they can be pulled whole."""
import contextlib
import hashlib
import http.client
import json
import random

from images import MEDIA
from lab import VIP

MANIFEST = f"{MEDIA}.manifest.v1+json"
# Garage keeps the smallest in its metadata, and splits the largest into blocks.
LAYER_BYTES = (1_000, 40_000, 300_000, 2_500_000)
FAILURES = (OSError, http.client.HTTPException)


def digest_of(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


class Image:
    """Its bytes follow from its name, so they need not be kept."""

    def __init__(self, repository, tag):
        self.repository, self.tag = repository, tag

    def __repr__(self):
        return f"{self.repository}:{self.tag}"

    def content(self):
        """Returns the manifest and the blobs."""
        generator = random.Random(repr(self))
        blobs = [json.dumps({"name": repr(self)}).encode(), generator.randbytes(generator.choice(LAYER_BYTES))]
        config, layer = ({"mediaType": f"{MEDIA}.{kind}", "digest": digest_of(blob), "size": len(blob)}
                         for kind, blob in zip(("config.v1+json", "layer.v1.tar"), blobs, strict=True))
        manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": [layer]}
        return json.dumps(manifest).encode(), blobs


class Client:
    def __init__(self, machine):
        self._machine, self.connection = machine, None

    def request(self, method, path, body=None, expected=(200,)):
        with self._machine.inside_network():
            self.connection = http.client.HTTPConnection(VIP, 5000, timeout=30)
            self.connection.connect()
        with contextlib.closing(self.connection):
            self.connection.request(method, path, body, {"Accept": MANIFEST, "Content-Type": MANIFEST})
            response = self.connection.getresponse()
            response.data = response.read()
        if response.status not in expected:
            raise http.client.HTTPException(f"{method} {path}: status {response.status}")
        return response

    def push(self, image, tag=None):
        """Skips the blobs that the registry claims to have, as every real client does."""
        manifest, blobs = image.content()
        base = f"/v2/{image.repository}"
        for blob in blobs:
            if self.request("HEAD", f"{base}/blobs/{digest_of(blob)}", expected=(200, 404)).status == 404:
                upload = self.request("POST", f"{base}/blobs/uploads/", expected=(202,)).headers["Location"]
                self.request("PUT", f"{upload[upload.index('/v2/'):]}&digest={digest_of(blob)}", blob, (201,))
        self.request("PUT", f"{base}/manifests/{tag or image.tag}", manifest, (201,))

    def read_manifest(self, repository, tag):
        return self.request("GET", f"/v2/{repository}/manifests/{tag}").data

    def find_damage(self, image):
        """Pulls by tag, and returns what is wrong, or None."""
        manifest, blobs = image.content()
        try:
            found = [self.read_manifest(image.repository, image.tag)]
            found += [self.request("GET", f"/v2/{image.repository}/blobs/{digest_of(blob)}").data for blob in blobs]
        except FAILURES as error:
            return f"lost image {image}: {error!r}"
        return None if found == [manifest, *blobs] else f"wrong image {image}: other bytes"
