# SPDX-License-Identifier: GPL-2.0-or-later
"""The procedure "Repair damaged images" of regha-recover(7), on three nodes whose Garage has lost blocks."""

import json
import signal

import pytest

import garage
import guide
import images
import registry
from cluster import REGISTRY
from waiting import wait_for

MIB = 1024 * 1024
VERIFY, REPAIR, REMOVE, CHECK = guide.blocks("Repair damaged images", page=guide.PAGE.with_name("regha-recover.7.md"))


class CachingCluster(garage.GarageCluster):
    """With their configured cache, the registries would skip the upload of a removed one."""

    def write(self, path, text, *more, **options):
        if path == registry.PATH:
            text = text.replace("  delete:", "  cache:\n    blobdescriptor: inmemory\n  delete:")
        super().write(path, text, *more, **options)

    def configure(self):
        super().configure(registry_extra='share = false; gc = { settle = "1s"; };')


pytestmark = pytest.mark.cluster(make=CachingCluster)


def run(node, script):
    return node.run("sh", "-ec", f"PATH=/usr/local/sbin:$PATH\nexec 2>&1\n{script}", check=False, seconds=300)


def run_once_allowed(node, script):
    """The nodes refuse a repair until all have probed their storage."""

    def attempt():
        done = run(node, script)
        print(done.stdout)
        return [done] if "not started" not in done.stdout and "not completed" not in done.stdout else None

    return wait_for(script, attempt, 120, every=1)[0]


def blocks(node):
    return garage.block_files(node.disk, MIB)


def push_and_empty_blocks(cluster, name, nodes):
    before = {path for node in cluster.nodes for path in blocks(node)}
    (image,) = cluster.make_images({name: [3 * MIB]})
    cluster.push(image)
    for node in cluster.nodes:
        wait_for(f"the layer's block on {node.name}", lambda: len(blocks(node) - before) == 1, 60, every=0.2)
        for digest in image.blobs:
            assert node.http("HEAD", 5000, f"/v2/lab/{name}/blobs/sha256:{digest}", seconds=30).status == 200
    for node in nodes:
        for path in blocks(node) - before:
            path.write_bytes(b"")
    return image


def can_pull(cluster, image):
    words = images.pull_words(image, REGISTRY, cluster.ram / "attempt")
    return cluster.client.run(*words, check=False, seconds=120).returncode == 0


def test_a_push_heals_after_the_procedure(cluster):
    node = cluster.nodes[0]
    (intact,) = cluster.make_images({"intact": [100_000]})
    cluster.push(intact)
    image = push_and_empty_blocks(cluster, "lost", cluster.nodes)
    assert "\nnot checked: " in node.ctl("verify").stdout
    quick = node.ctl_json("verify")
    assert (quick["deep"], "--deep" in quick["not_checked"]) == (False, True)
    for done in (run(node, VERIFY), run_once_allowed(node, REPAIR)):
        assert done.returncode == 1 and "lab/lost:latest" in done.stdout and REMOVE.strip() in done.stdout
        assert "removed" not in done.stdout and "not checked" not in done.stdout
    assert node.ctl("verify", "--remove-unreadable", check=False).returncode == 2
    done = run_once_allowed(node, REMOVE)
    assert done.returncode == 1 and "removed tags: 0, blobs: 1" in done.stdout
    cluster.push(image)
    assert run(node, CHECK).returncode == 0
    for each in (image, intact):
        cluster.pull(each)


@pytest.mark.long
@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGSTOP])
def test_the_last_copy_on_a_node_that_is_down_survives(cluster, number):
    *others, last = cluster.nodes
    image = push_and_empty_blocks(cluster, number.name.lower(), others)
    server = cluster.minio.server(last)
    last.kill("garage", number)
    for more in (["--dry-run"], ["--confirm"]):
        done = others[0].ctl("-j", "verify", "--repair", "--remove-unreadable", *more, check=False, seconds=400)
        result = json.loads(done.stdout)
        print(result["text"])
        assert result["text"].startswith(("not started", "not completed")) and result["removals"] == []
    if number == signal.SIGSTOP:
        last.kill("garage")
    server.wait(30)
    cluster.minio.start(last)
    cluster.wait_whole()
    wait_for("the lost image", lambda: can_pull(cluster, image), 60, every=1)
    cluster.pull(image)
