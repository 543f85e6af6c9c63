# SPDX-License-Identifier: GPL-2.0-or-later
"""Fills a bucket of MinIO through its drives. That is quick, and can leave what an outage leaves."""

import hashlib
import os

from supervisord.gc.pretended import data, revision

NO_HEALING = {"_MINIO_SCANNER": "off"}  # For a server whose drives must stay as the test has left them.


def digest_of(*words):
    return hashlib.sha256(repr(words).encode()).hexdigest()


def tag_keys(repository, tag, *digests):
    places = ("current", *(f"index/sha256/{digest}" for digest in digests))
    return [f"repositories/{repository}/_manifests/tags/{tag}/{place}/link" for place in places]


def image_keys(repository, tag):
    digest = digest_of(repository, tag)
    layer_link = f"repositories/{repository}/_layers/sha256/{digest}/link"
    return [*tag_keys(repository, tag, digest), revision(digest, repository), layer_link, data(digest)]


class Drives:
    """The drives of one erasure set. A small object is one file on each, which does not contain its key."""

    def __init__(self, bucket, directories):
        self.trees = [directory / bucket.name / bucket.prefix for directory in directories]

    def copy(self, source, keys, drives=None):
        """`drives` has the indexes of those that get the copies. The default is all."""
        for tree in self.trees if drives is None else [self.trees[index] for index in drives]:
            for key in keys:
                (tree / key).mkdir(parents=True, exist_ok=True)
                os.link(tree / source / "xl.meta", tree / key / "xl.meta")
