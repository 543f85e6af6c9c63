# SPDX-License-Identifier: GPL-2.0-or-later
"""The manual's drill and second site beside the production cluster. The client is skopeo, and only its DNS changes."""
import json
import os
import re
import time

import pytest

from boot.client_machine import FreshMachine
from boot.operate import REGHA_CONF, blocks, follow, printed_recovery_key
from boot.procedure_cluster import ProcedureCluster
from boot.recommended import ADDRESSES, NAME, VIP
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.steps, pytest.mark.usefixtures("ends_with_docker")]
OTHER_VIP, REGISTRY = "10.0.0.101", f"{NAME}:5000"


def check_sample(samples, output):
    """The output has each line of the manual's sample, except for numbers, sizes, digests and omissions."""

    def shapes(text):
        return {" ".join(re.sub(r"sha256:\S+|\d[\d.]*( (Ki|Mi)?B)?", "N", line).split()) for line in text.splitlines()}

    assert shapes("".join(samples)) - {"..."} <= shapes(output), output


class Client(FreshMachine):
    def resolve_to(self, address):
        self.write("/etc/hosts", f"127.0.0.1 localhost\n{address} {NAME}\n")

    def pull(self, image):
        """Returns the digest."""
        return self.shell(f"""rm -rf /opt/image
            skopeo copy --quiet --digestfile /opt/digest docker://{REGISTRY}/{image} dir:/opt/image; cat /opt/digest""")

    def copy(self, source, *targets):
        digest = self.pull(source)
        for target in targets:
            self.shell(f"skopeo copy --preserve-digests dir:/opt/image docker://{REGISTRY}/{target}")
        return digest


@pytest.fixture(scope="module")
def cluster(open_cluster, package):
    with open_cluster(ProcedureCluster, regha=package) as cluster:
        cluster.create(has_backup=False).add_machine("n4")
        for tag in ("v1", "v2", "v3"):
            cluster.push("base", tag)
        output = follow("Back up", cluster.nodes["n1"])
        key = printed_recovery_key(output)
        check_sample(blocks("Back up", "text"), output)
        for node in cluster.nodes.values():
            node.write("/root/recovery.key", key)
        yield cluster


@pytest.fixture(scope="module")
def client(cluster):
    with Client(os.environ["PATH"]) as client:
        client.start(cluster.lan, "10.0.0.201").resolve_to(VIP)
        client.write(f"/etc/containers/certs.d/{REGISTRY}/ca.crt", cluster.nodes["n1"].read("/etc/regha/ca.crt"))
        client.shell(f"skopeo login --username admin --password-stdin {REGISTRY}", cluster.client.login[1])
        yield client


def set_interval(node, interval):
    """Of the backup. The cache has its schedule on the line of its group."""
    node.shell(f"""sed -i '/gc = /!s/every = "[^"]*"/every = "{interval}"/' {REGHA_CONF}; reghactl apply""")


def test_drill(cluster, client):
    def backup_files():
        return spare.shell("find /srv/backup -printf '%p %C@\\n' | sort")

    spare, active = cluster.nodes["n4"], cluster.active()
    set_up, restore, end = blocks("Run a drill", "sh")
    set_up = f"{set_up.strip()} --open-firewall\n"
    set_interval(active, "0s")
    production = ", ".join([VIP, *(node.address for node in cluster.members)])
    spare.shell(f"""nft 'add table ip watch; add chain ip watch out {{ type filter hook output priority 0; }}
        add rule ip watch out ip daddr {{ {production} }} counter'""")
    digest, before = client.pull("base:v1"), backup_files()
    check_sample(blocks("Run a drill", "text"), spare.shell(set_up + restore))
    client.resolve_to(OTHER_VIP)
    assert client.copy("base:v1", "base:drill") == digest
    spare.shell(end)
    assert backup_files() == before

    layer = json.loads(client.shell("cat /opt/image/manifest.json"))["layers"][0]["digest"].removeprefix("sha256:")
    path = f"/srv/backup/docker/registry/v2/blobs/sha256/{layer[:2]}/{layer}/data"
    status, output = spare.try_shell(f"mv {path} layer; {set_up}{restore}")
    assert status == 1 and f"damaged base:v1: blob sha256:{layer} is missing" in output, output
    spare.shell(f"mv layer {path}; sed -i /{NAME}/d /etc/hosts; {end}")
    assert "counter packets 0 " in spare.shell("nft list table ip watch")
    assert cluster.active() is active and "drill" not in cluster.client.tags("base")


def test_image_reaches_the_second_site_within_three_minutes(cluster, client):
    main, second = cluster.nodes["n1"], cluster.nodes["n4"]
    options = f"--nodes {ADDRESSES['n4']} --vip {OTHER_VIP} --vrid 52 --directory /srv/images"
    second.type(f"reghactl setup --recommended --yes --node-proxy --open-firewall {options}")
    follow("Run a second site", second)
    for node in (main, second):
        set_interval(node, "1m")
    client.resolve_to(VIP)
    client.copy("base:v1", "app:main", "app:second", "app:both")
    start, link = time.monotonic(), "/srv/images/docker/registry/v2/repositories/app/_manifests/tags/both/current/link"
    wait_for("the image", second.path(link).exists, 180, 1)
    assert "public-url" not in second.try_shell("reghactl show health")[1]
    return f"{time.monotonic() - start:.0f} s"


def test_promotion_and_way_back(cluster, client):
    main, second = cluster.nodes["n1"], cluster.nodes["n4"]
    demote, merge, take_users, take_over = blocks("Return to the main site", "sh")
    set_interval(main, "0s")
    unsaved = client.copy("base:v2", "app:main", "app:both")
    cluster.on_all(lambda node: node.cut_power())

    check_sample(blocks("Promote the second site", "text"), follow("Promote the second site", second))
    client.resolve_to(OTHER_VIP)
    pushed = client.copy("base:v3", "app:second", "app:both")
    second.shell("reghactl user add bob --role pull; reghactl certificate renew; reghactl nagios")

    cluster.on_all(lambda node: node.power_on())
    cluster.wait_healthy()
    second.shell(demote)
    check_sample(blocks("Return to the main site", "text"), output := main.shell(merge + take_users + take_over))
    assert [line for line in output.splitlines() if line.startswith("conflict")] == [
        f"conflict app:both: {unsaved} here, {pushed} in the snapshot"
    ]
    client.resolve_to(VIP)
    assert [client.pull(f"app:{tag}") for tag in ("main", "second", "both")] == [unsaved, pushed, unsaved]
    client.copy("app:second", "app:returned")
    assert "bob" in main.shell("reghactl backup; reghactl user list")
    assert "restored app:returned" in second.shell("reghactl backup")
