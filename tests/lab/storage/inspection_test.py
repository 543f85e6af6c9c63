# SPDX-License-Identifier: GPL-2.0-or-later
"""`regha-admin store` finds the directories whose free space reghad watches."""
import pathlib
import re
import shlex

import pytest

import garage
from cluster import Cluster
from waiting import wait_for

DRIVES = ("/srv/d1", "/srv/d2", "/srv/d10/minio")


def one_node():
    return Cluster(storage=False, nodes=("n1",))


pytestmark = pytest.mark.cluster(make=one_node, start=False)


def inspect(node, name):
    """The paths in the file that root saves for reghad."""
    node.run("mkdir", "-p", "/run/regha")
    node.run("regha-admin", "store")
    saved = pathlib.Path(f"/proc/{node.pid}/root/run/regha/{name}").read_bytes()
    return tuple(path.decode() for path in re.findall(rb"/srv[\w/]+", saved))


def test_garage_below_a_private_directory(cluster):
    """As with systemd's DynamicUser=. The private directory stands only for what is on its file system."""
    node = cluster.nodes[0]
    node.run("sh", "-ec", "cd /srv; mkdir -m 700 private; mkdir -p private/garage/meta private/garage/data; "
                          "ln -s private/garage garage; mount -t tmpfs none garage/data")
    node.write("/etc/garage.toml", garage.configuration("/srv/garage", node.address, 1), 0o600)
    assert inspect(node, "garage") == ("/srv/private", "/srv/garage/data")


@pytest.mark.parametrize(("program", "arguments", "volumes", "expected"), [
    ("minio", "--address :9000 --certs-dir /etc http://n{1...4}:9000/srv/d{1...2}", "", DRIVES[:2]),
    ("silo", "/srv/d1", "", DRIVES[:1]),
    ("minio", "https://[fd00::1]/srv/d1 https://[fd00::2]/srv/d1 https://n3/srv/elsewhere", "", DRIVES[:1]),
    ("minio", "--quiet", "http://n{01...04}/srv/d{1...10}/minio", DRIVES[2:]),
    ("minio", "http://n{1...4}/srv/d1 http://n{5...8}/srv/d1", "", ()),
    ("minio", "http://n1 }{ /srv/{ /" + "x" * 300, "", ()),
], ids=["ranges", "single", "listed", "environment", "pools", "malformed"])
def test_minio_drives(cluster, program, arguments, volumes, expected):
    """A shell plays the server."""
    node = cluster.nodes[0]
    node.run("mkdir", "-p", *(f"{drive}/.minio.sys" for drive in DRIVES))
    node.run("cp", "/bin/sh", f"/srv/{program}")
    server = node.spawn(f"/srv/{program}", "-c", "kill -STOP $$", "server", *shlex.split(arguments),
                        environment={"MINIO_VOLUMES": volumes})
    wait_for("the server", lambda: node.pids(program), 30)
    found = inspect(node, "minio")
    server.send(9)
    server.wait(30)
    assert found == expected
