# SPDX-License-Identifier: GPL-2.0-or-later
"""Writes and reads the images in a store of gc/real.py, without a registry."""

import hashlib
import json
import os

from supervisord.gc import pretended


def tag_key(tag, repository="a/b"):
    return f"repositories/{repository}/_manifests/tags/{tag}/current/link"


def push(store, tag, repository="a/b", size=32):
    """Returns the hex digests of the manifest and of its layer."""
    layer = store.layer(os.urandom(size // 2).hex(), repository)
    return store.image(store.layer("{}", repository), layer, tag=tag, repository=repository), layer


def delete(store, tag):
    store.remove(pretended.revision(store.get(tag_key(tag)).decode()[7:]))
    for key in store.objects():
        if f"/tags/{tag}/" in key:
            store.remove(key)


def content(store):
    return {key: hashlib.sha256(store.get(key)).hexdigest() for key in store.objects() if "/_uploads/" not in key}


def pullable_tags(store):
    """{tag: manifest} of the repository a/b. Fails if a tag lacks a link or intact data."""
    keys, tags = content(store), {}
    for key in (key for key in keys if key.startswith("repositories/a/b/") and key.endswith("/current/link")):
        digest = tags[key.split("/")[-3]] = store.get(key).decode()[7:]
        assert pretended.revision(digest) in keys and keys[pretended.data(digest)] == digest
        manifest = json.loads(store.get(pretended.data(digest)))
        for blob in (part["digest"][7:] for part in (manifest["config"], *manifest["layers"])):
            assert f"repositories/a/b/_layers/sha256/{blob}/link" in keys and keys[pretended.data(blob)] == blob
    return tags
