#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Records the disks of a release's recommended cluster, once: kept_store.py BUILD tests/kept/COMMIT, as root.

Each node's archive has what setup, regha and the created Garage have stored. kept_store_test.py boots from them.
"""

import lzma
import pathlib
import sys

from recommended import DIRECTORY, RecommendedCluster
from registry_client import make_image

PATHS = (
    f"etc/regha etc/docker/registry var/lib/regha etc/garage.toml {DIRECTORY[1:]} etc/systemd/system/garage.service "
    "etc/systemd/system/*.wants/garage.service etc/systemd/system/*.wants/regha*"
)
REPOSITORY, TAG = "team/app", "v1"


def record(build, target):
    target.mkdir()
    with RecommendedCluster(build) as cluster:
        image = make_image("kept", layer_bytes=4000)
        cluster.create().client.push(REPOSITORY, TAG, image)
        (target / "digest").write_text(f"{image.digest}\n")
        (target / "password").write_text(f"{cluster.client.login[1]}\n")
        cluster.on_all(lambda node: node.shell("systemctl stop reghad"))
        cluster.on_all(lambda node: node.shell("systemctl stop garage"))
        for node in cluster.members:
            node.shell(f"cd /; tar -cf /root/disk.tar --exclude lost+found --exclude snapshots {PATHS}")
            (target / f"{node.node_name}.tar.xz").write_bytes(lzma.compress(node.path("/root/disk.tar").read_bytes()))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    record(pathlib.Path(sys.argv[1]).resolve(), pathlib.Path(sys.argv[2], "store"))
