# SPDX-License-Identifier: GPL-2.0-or-later
"""Digests, descriptors, and images in memory. images.py makes images in a directory, for real clients."""

import dataclasses
import hashlib
import json
import random

MANIFEST_TYPE = "application/vnd.oci.image.manifest.v1+json"
INDEX_TYPE = "application/vnd.oci.image.index.v1+json"
CONFIG_TYPE = "application/vnd.oci.image.config.v1+json"
LAYER_TYPE = "application/vnd.oci.image.layer.v1.tar"
BASE_LAYER_COUNT = 8
LAYER_BYTES = 12_000  # Garage keeps objects of up to 3 KiB in its metadata.


def digest(data, algorithm="sha256"):
    """`data` is bytes, or an iterable of them."""
    checksum = hashlib.new(algorithm)
    for chunk in [data] if isinstance(data, bytes) else data:
        checksum.update(chunk)
    return f"{algorithm}:{checksum.hexdigest()}"


def descriptor(media_type, data, algorithm="sha256"):
    return {"mediaType": media_type, "size": len(data), "digest": digest(data, algorithm)}


def manifest_of(config, layers, **fields):
    """`config` and `layers` are descriptors."""
    manifest = {"schemaVersion": 2, "mediaType": MANIFEST_TYPE, "config": config, "layers": layers}
    return json.dumps(manifest | fields).encode()


@dataclasses.dataclass(frozen=True)
class Image:
    media_type: str
    manifest: bytes
    blobs: tuple = ()
    children: tuple = ()

    @property
    def digest(self):
        return digest(self.manifest)


def image_of(config, *layers, config_type=CONFIG_TYPE, layer_type=LAYER_TYPE, **fields):
    """An image of these bytes. `fields` are added to its manifest."""
    descriptors = [descriptor(layer_type, layer) for layer in layers]
    return Image(MANIFEST_TYPE, manifest_of(descriptor(config_type, config), descriptors, **fields), (config, *layers))


def make_config(author):
    return json.dumps({"architecture": "amd64", "os": "linux", "author": author}).encode()


def make_image(seed, layer_bytes=LAYER_BYTES, annotations=None):
    """An image with one layer of its own, on one of a few base layers."""
    generator = random.Random(seed)
    base = random.Random(generator.randrange(BASE_LAYER_COUNT)).randbytes(LAYER_BYTES)
    fields = {"annotations": annotations} if annotations else {}
    return image_of(make_config(seed), base, generator.randbytes(layer_bytes), **fields)


def make_index(seed):
    children = {name: make_image(f"{seed} {name}") for name in ("amd64", "arm64")}
    entries = [
        descriptor(MANIFEST_TYPE, child.manifest) | {"platform": {"architecture": name, "os": "linux"}}
        for name, child in children.items()
    ]
    index = {"schemaVersion": 2, "mediaType": INDEX_TYPE, "manifests": entries}
    return Image(INDEX_TYPE, json.dumps(index).encode(), children=tuple(children.values()))
