# SPDX-License-Identifier: GPL-2.0-or-later
"""A mirror from hand-written files, and the guide's recipe for a move between stores, run as printed."""
import os
import signal

import pytest

import garage
import guide
import images
import minio
from lab import ADDRESSES, CLIENT, VIP, Lab
from node import Node
from scenario import require
from waiting import wait_for

REGISTRY = f"{VIP}:5000"
CONFIG_YML, REGHA_CONF = "/etc/docker/registry/config.yml", "/etc/regha/regha.conf"
CACHE_YML = f"""\
version: 0.1
storage:
  filesystem:
    rootdirectory: /var/lib/docker-registry
  delete:
    enabled: true
proxy:
  remoteurl: http://{CLIENT}:5000
http:
  addr: :5000
  draintimeout: 1h
  http2:
    disabled: true
"""
CACHE_CONF = """\
nodes = ( { name = "n1"; address = "192.0.2.11"; }, { name = "n2"; address = "192.0.2.12"; } );
virtual_routers = ( { vrid = 51; addresses = ( "192.0.2.100" ); } );
registries = ( { config = "/etc/docker/registry/config.yml"; mode = "active-active";
                 command = ( "/usr/lib/regha/registry", "serve", "{bundle}/registry.yml" ); } );
"""

pytestmark = pytest.mark.long


def power_on(lab):
    lab.nodes = nodes = [lab.add(Node(lab, name)) for name in lab.names]
    for node in nodes:
        node.power_on()
    return nodes


def shell(node, script, **variables):
    return node.run("sh", "-ec", script, environment=variables, seconds=240).stdout


def wait_ready(nodes):
    for node in nodes:
        wait_for(f"the registry on {node.name}",
                 lambda: node.run("reghactl", "wait", "10s", "ready", "registry", check=False).returncode == 0, 60, 0.2)
    return wait_for("the VIP", lambda: next((node for node in nodes if node.has_address(VIP)), None), 30)


def test_mirror():
    with Lab(("n1", "n2")) as lab:
        nodes, image = power_on(lab), images.make(lab.shared, "upstream", [1 << 20])
        (lab.shared / "upstream.yml").write_text("version: 0.1\nstorage: {inmemory: {}}\nhttp: {addr: ':5000'}\n")
        lab.client.spawn("/usr/bin/docker-registry", "serve", lab.shared / "upstream.yml")
        wait_for("the upstream", lambda: nodes[0].http("GET", 5000, "/v2/", host=CLIENT), 30)
        images.push(lab.client, image, f"{CLIENT}:5000")
        nodes[0].write(CONFIG_YML, CACHE_YML)
        nodes[0].write(REGHA_CONF, CACHE_CONF)
        shell(nodes[0], "reghactl key create /etc/regha/cluster.key; tar -C /etc -cf /media/files regha docker/registry")
        shell(nodes[1], "tar -C /etc -xf /media/files")
        for node in nodes:
            shell(node, "install -d -o docker-registry /var/lib/docker-registry")  # as Debian's package does
            node.start()
        active = wait_ready(nodes)
        images.pull(lab.client, image, REGISTRY, lab.shared / "pulled")
        active.power_off()
        wait_ready([node for node in nodes if node is not active])
        images.pull(lab.client, image, REGISTRY, lab.shared / "pulled")
    return "pulled through the cache before and after a power-off"


def start_both_stores(lab, node):
    old, new = minio.find(), garage.Garage(lab)
    node.spawn(old, "server", "--quiet", "/srv/minio", environment=minio.ENVIRONMENT)
    new.start(node)
    garage.initialize([lambda *words: node.run(new.program, *words, check=False)])
    wait_for("MinIO", lambda: getattr(node.http("GET", 9000, "/minio/health/cluster"), "status", 0) == 200, 60, 0.2)


@pytest.mark.parametrize("from_directory", [False, True], ids=["minio", "directory"])
def test_move(from_directory):
    if not (minio.find() and garage.find()):
        pytest.skip("needs MinIO and Garage")
    with Lab(("n1",)) as lab:
        node, = power_on(lab)
        start_both_stores(lab, node)
        storage = "--folder /srv/images" if from_directory else f"--access-key {minio.USER} --secret-file -"
        shell(node, f"echo {minio.PASSWORD} | reghactl setup --yes --open --no-tls --nodes {ADDRESSES['n1']} --address {VIP} {storage}")
        node.start()
        wait_ready([node])
        first, second, third = (images.make(lab.shared / name, "app", [1 << 20, 12 << 20]) for name in ("1", "2", "3"))
        images.push(lab.client, first, REGISTRY)
        images.push(lab.client, second, REGISTRY)  # moves the tag
        shell(node, guide.blocks("MOVE TO ANOTHER STORE")[0], ACCESS_KEY=garage.ACCESS_KEY, SECRET_KEY=garage.SECRET_KEY)
        node.run("rm", "-rf", "/srv/images")
        for pid in node.pids("minio"):
            os.kill(pid, signal.SIGKILL)
        wait_ready([node])
        for image in (first, second):
            images.pull(lab.client, image, REGISTRY, lab.shared / "pulled")
        tagged = lab.client.run("skopeo", "inspect", "--tls-verify=false", f"docker://{REGISTRY}/lab/app:latest").stdout
        require(second.digest in tagged, "the moved tag is stale")
        images.push(lab.client, third, REGISTRY)
        require('kind = "garage"' in node.run("reghactl", "show", "config").stdout, "reghad ignores the store group")
    return f"from {'a directory' if from_directory else 'MinIO'} to Garage"
