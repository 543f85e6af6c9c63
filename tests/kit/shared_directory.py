# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster whose registries store their images in one directory that every node has mounted, as with NFS."""
import os
import pwd

import registry
from pullers import Everywhere

PATH = "/media/registry"  # /media is the same directory on all nodes
CONFIGURATION = f"""\
version: 0.1
log:
  level: warn
  accesslog:
    disabled: true
storage:
  filesystem:
    rootdirectory: {PATH}
  delete:
    enabled: true
http:
  addr: :5000
  draintimeout: 30s
"""


class SharedDirectory:
    """The store of a `Cluster`. It has no server, so there is nothing to start or to wait for."""

    name = "a directory"

    def __init__(self, lab):
        self.directory = lab.shared / os.path.basename(PATH)

    def start(self, _):
        pass

    start_all = start

    def make_bucket(self, _):
        self.directory.mkdir(exist_ok=True)
        os.chown(self.directory, pwd.getpwnam("docker-registry").pw_uid, -1)


class DirectoryCluster(Everywhere):
    make_minio = SharedDirectory

    def configure(self, registry_extra="", **options):
        super().configure(registry_extra=registry_extra + "share = true; ", **options)
        self.write(registry.PATH, CONFIGURATION, 0o640, "docker-registry")

    def wait_whole(self):
        pass
