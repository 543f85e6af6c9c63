# SPDX-License-Identifier: GPL-2.0-or-later
"""A real MinIO across the nodes: one server each, erasure-coded, each drive a tmpfs of its own."""
import os
import shutil
import sys
import unittest

import conda_forge
import golang
from waiting import LabError, wait_for

SOURCE = "github.com/minio/minio@v0.0.0-20260212201848-7aac2a2c5b7c"
USER, PASSWORD = "lab-user", "lab-password"
BUCKET = "registry"
ENVIRONMENT = {"MINIO_ROOT_USER": USER, "MINIO_ROOT_PASSWORD": PASSWORD, "HOME": "/tmp"}
VOLUMES = "http://192.0.2.{11...14}:9000/srv/d1"


def find_pinned():
    """The community edition comes as source only; this is its documented way."""
    return shutil.which("minio") or golang.cached("minio") or golang.build("minio", SOURCE, "-tags", "kqueue")


def find_without_building():
    return golang.cached("minio") or conda_forge.find("minio-server", "minio")


def find():
    """Path of a MinIO server, or None where none can be had."""
    asked = os.environ.get("REGHA_MINIO")
    if asked == "none":
        return None
    if asked == "any":
        return find_without_building() or find_pinned()
    if asked:
        if not os.access(asked, os.X_OK):
            raise LabError(f"REGHA_MINIO={asked} is no program")
        return asked
    return find_pinned()


def require():
    """Path of a MinIO server. Without one, the test is skipped."""
    path = find()
    if not path:
        raise unittest.SkipTest("MinIO is not in PATH, and could not be built")
    return path


class Minio:
    """Starts and stops the servers."""

    name = "MinIO"
    host = "127.0.0.1"  # where a node finds its own server

    def __init__(self, lab):
        self._lab = lab
        self._binary = require()
        self._servers = {}
        self._written = 0

    def start(self, node, volumes=VOLUMES):
        argv = [self._binary, "server", "--quiet", "--address", ":9000", volumes]
        self._servers[node.name] = node.spawn(*argv, log=self._lab.logs / f"{node.name}-minio.log",
                                              environment=ENVIRONMENT)

    def start_all(self, nodes):
        for node in nodes:
            self.start(node)
        for node in nodes:
            wait_for(f"MinIO on {node.name}", lambda: self.is_ready(node), 90, every=0.1)

    def is_ready(self, node):
        return self.is_well(node, "/minio/health/cluster")

    def is_well(self, node, path):
        answer = node.http("GET", 9000, path, seconds=12, host=self.host)
        return answer is not None and answer.status == 200

    def _put(self, node, path):
        """The status of a signed PUT of nothing at a node's own server."""
        done = node.run("curl", "-sS", "-m", "20", "-o", "/dev/null", "-w", "%{http_code}", "--aws-sigv4",
                        "aws:amz:us-east-1:s3", "-u", f"{USER}:{PASSWORD}", "-X", "PUT",
                        f"http://{self.host}:9000/{path}", check=False, seconds=30)
        return done.stdout

    def make_bucket(self, node):
        wait_for("the bucket to be made", lambda: self._put(node, BUCKET) in ("200", "409"), 60, every=0.2)

    def writes_everywhere(self, node, nodes):
        """Whether what is written at a node reaches each drive; one that came back a moment ago may
        count as online and miss a write all the same, and three copies of four bear no second loss."""
        self._written += 1
        key = f"{BUCKET}/written/{self._written}"
        if self._put(node, key) != "200":
            return False
        return all(other.run("test", "-e", f"/srv/d1/{key}/xl.meta", check=False).returncode == 0 for other in nodes)

    def server(self, node):
        return self._servers[node.name]

    def forget(self, node):
        self._servers.pop(node.name, None)


if __name__ == "__main__":
    print(find() or sys.exit("no MinIO to be had"))
