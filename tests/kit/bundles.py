# SPDX-License-Identifier: GPL-2.0-or-later
"""Which bundle a node reports, has stored and runs."""
import hashlib
import pathlib

from scenario import require

CONFIGURATION = "docker/registry/config.yml"
STORE = "/var/lib/regha/bundles"
SECONDS = 90  # changed files are published within 35 s, and a try that failed costs 5 more


def bundle(node):
    return node.ctl_json("show", "bundle")[0]


def runs(node):
    """The digest of the bundle that the registry there was started with, by its command and its folder."""
    pid = node.registry_pid()
    if not pid:
        return None
    try:
        words = pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")
        folder = pathlib.Path(next(word for word in words if word.endswith(b"/registry.yml")).decode()).parent
        whole = pathlib.Path(f"/proc/{pid}/root{folder}/bundle").read_bytes()
    except (OSError, StopIteration):
        return None
    require(hashlib.sha256(whole).hexdigest() == folder.name, f"{folder} holds another bundle than its name says")
    return folder.name


def is_current(cluster, node, digest):
    return runs(node) == digest and all(
        bundle(other)["digest"] == digest and bundle(other)["state"] == "confirmed" for other in cluster.nodes)


def stored(node, path):
    return node.run("sha256sum", path, check=False).stdout.partition(" ")[0]
