# SPDX-License-Identifier: GPL-2.0-or-later
"""The manual's backup procedures on the production cluster. The last test loses that cluster."""

import json
import re
import time

import pytest

from boot.operate import REGHA_CONF, blocks, follow, printed_recovery_key, under_load
from boot.procedure_cluster import ProcedureCluster
from boot.recommended import DIRECTORY, FIRST_NODES
from oci import digest, make_image
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("ends_with_docker")]


@pytest.fixture(scope="module")
def cluster(open_cluster, package):
    with open_cluster(ProcedureCluster, regha=package) as cluster:
        cluster.create(has_backup=False).push("saved", "v1")
        cluster.recovery_key = printed_recovery_key(follow("Back up", cluster.nodes["n2"]))
        yield cluster


def last_success(node):
    match = re.search(r"^regha_backup_last_success_timestamp_seconds\S* (\d+)", node.http_get("/metrics")[1], re.M)
    return int(match[1]) if match else 0


def wait_for_next_backup(node):
    previous = last_success(node)
    wait_for("a scheduled backup", lambda: last_success(node) > previous, 90, 0.5)


def is_last_backup_over(node):
    """A success in the same second as a failure counts as the later result, and so does a run that still goes on."""
    return 0 < last_success(node) < time.time() - 1 and node.show("regha-backup", "ActiveState") == "inactive"


def reports_failure(node):
    return "backup-failed" in node.output("reghactl", "-j", "show", "health")[1]


def test_disk_of_the_store_is_refused(cluster):
    status, output = cluster.nodes["n1"].try_shell(f"reghactl backup init {DIRECTORY}")
    assert status == 6 and "the store's own disk" in output


def test_failure_shows_on_all_nodes_until_any_succeeds(cluster):
    first, second, third = cluster.members
    wait_for("the end of the first backups", lambda: all(map(is_last_backup_over, cluster.members)), 90, 0.5)
    status, output = first.try_shell("unshare -m sh -c 'mount -t tmpfs empty /srv/backup; reghactl backup'")
    assert status == 1 and "is its file system mounted?" in output
    wait_for("the failure on another node", lambda: reports_failure(second), 30, 0.5)
    third.shell("reghactl backup")
    wait_for("the end of the failure", lambda: not any(map(reports_failure, cluster.members)), 30, 0.5)


def test_schedule_follows_the_vip_beside_pushes_and_gc(cluster):
    first = cluster.members[0]
    first.shell(f"""sed -i 's/every = "24h"/every = "5s"/' {REGHA_CONF}""")
    cluster.configure_gc('grace = "10s"; settle = "3s"; untagged = "1s";')
    with under_load(cluster):
        former = cluster.active()
        wait_for_next_backup(former)
        former.shell("reghactl switchover")
        wait_for_next_backup(former)
        wait_for_next_backup(former)
        first.shell("reghactl gc")
    for node in (former, cluster.active()):
        journal = node.shell("journalctl -u regha-backup")
        assert "Saved " in journal and "Failed" not in journal, journal
    first.shell("reghactl backup check")


def test_another_node_backs_up_if_the_active_one_cannot(cluster):
    active = cluster.active()
    active.shell(f"""sed -i 's/every = "24h"/every = "5s"/' {REGHA_CONF}; reghactl apply""")
    active.shell("mount -t tmpfs empty /srv/backup")
    try:
        wait_for("a failure", lambda: "mounted?" in active.shell("journalctl -u regha-backup"), 90, 0.5)
        wait_for_next_backup(active)
        wait_for_next_backup(active)
    finally:
        active.shell("umount --lazy /srv/backup")
    assert cluster.active() is active


def test_damage_is_healed_or_shows_on_all_nodes(cluster):
    def reporters(code):
        return [node for node in cluster.members if code in node.output("reghactl", "-j", "show", "health")[1]]

    node, tree = cluster.members[0], "/srv/backup/docker/registry/v2"
    node.shell(f"""sed -i 's/every = "5s"/check_every = "1s"; &/' {REGHA_CONF}; reghactl apply""")
    blob = cluster.client.resolve("saved", "v1").removeprefix("sha256:")
    node.shell(f"printf x 1<>{tree}/blobs/sha256/{blob[:2]}/{blob}/data")
    wait_for("the healing", lambda: reporters("backup-healed"), 90, 0.5)
    newest = json.loads(node.shell("reghactl -j backup list 2>/dev/null"))["snapshots"][0]
    assert newest["authenticated"] == "yes"
    copy = f"{tree}/regha/snapshots/20200101T000000Z"
    node.shell(f"cp {tree}/regha/snapshots/{newest['name']} {copy}")
    wait_for("the altered list on all nodes", lambda: reporters("backup-damaged") == list(cluster.members), 90, 0.5)
    node.shell(f"rm {copy}")
    wait_for("the end of the issue", lambda: not reporters("backup-damaged"), 90, 0.5)


def test_restore_the_images(cluster):
    node = cluster.nodes["n3"]
    node.shell(f"""sed -i 's/every = "5s"/every = "8760h"/' {REGHA_CONF}; reghactl apply; reghactl backup""")
    saved = cluster.client.resolve("saved", "v1")
    cluster.client.delete("saved", saved)
    assert "restored saved:v1" in follow("Restore the images", node)
    assert cluster.client.pull("saved", "v1") == saved


def test_import_images(cluster):
    node, image, tree = cluster.nodes["n2"], make_image("imported"), "/var/lib/docker-registry/docker/registry/v2"
    for data in (image.manifest, *image.blobs):
        name, links = digest(data).removeprefix("sha256:"), "_layers" if data in image.blobs else "_manifests/revisions"
        blob = node.path(f"{tree}/blobs/sha256/{name[:2]}/{name}/data")
        blob.parent.mkdir(parents=True)
        blob.write_bytes(data)
        node.write(f"{tree}/repositories/imported/{links}/sha256/{name}/link", digest(data))
    node.write(f"{tree}/repositories/imported/_manifests/tags/v1/current/link", image.digest)
    follow("Import images", node)
    node.shell(f"rm -r {tree}")
    assert cluster.client.pull("imported", "v1") == image.digest


def test_restore_a_lost_cluster(cluster):
    """Only the backup, the recovery key, and the client's CA and login survive."""
    set_up, finish, take_over = blocks("Restore a lost cluster", "sh")
    set_up, node = f"echo {cluster.recovery_key} | {set_up.strip()} --open-firewall", cluster.nodes["n2"]

    def lose(each):
        each.cut_power()
        each.reinstall()
        each.power_on()

    lose(node)
    status, output = node.try_shell(set_up)
    assert status == 1 and "already runs regha" in output and not node.path(REGHA_CONF).exists()
    cluster.on_all(lose, [each for each in cluster.members if each is not node])
    output = node.shell(set_up)
    assert "admin (admin)" in output
    cluster.paste_join_line(output, *(name for name in FIRST_NODES if name != node.node_name))
    node.shell(finish)
    cluster.pull("saved", "v1")
    snapshots = json.loads(node.run("reghactl", "-j", "backup", "list"))["snapshots"]
    for snapshot in snapshots:
        node.shell(f"reghactl restore --confirm --snapshot {snapshot['name']}")
    node.shell("reghactl verify --deep")
    cluster.push("restored", "v1")
    cluster.configure_gc('every = "5s";')
    wait_for("the postponed gc", lambda: "rebuild is not finished" in cluster.active().shell("reghactl show gc"), 90, 1)
    node.write("/root/recovery.key", cluster.recovery_key)
    node.shell(take_over)
    assert "rebuild" not in node.read(REGHA_CONF)
    wait_for("the schedule", lambda: "rebuild" not in cluster.active().shell("reghactl show gc"), 90, 1)
    return f"restored {len(snapshots)} snapshots"
