# SPDX-License-Identifier: GPL-2.0-or-later
"""The procedures of regha-operate(7) that the recommended cluster does not need, on an existing MinIO."""

import pytest

from boot.minio_cluster import MinioCluster
from boot.operate import blocks, follow, printed_password, printed_recovery_key, under_load
from processes import run

pytestmark = [pytest.mark.long, pytest.mark.steps]


@pytest.fixture(scope="module")
def cluster():
    with MinioCluster() as cluster:
        cluster.open()
        cluster.paste_join_line(cluster.set_up("--open"), "n2", "n3")
        first = cluster.members[0]
        # Leaves the files as if they had been written by hand.
        cluster.on_all(lambda node: node.shell("systemctl stop reghad; rm -r /etc/regha/shared /var/lib/regha/bundles"))
        cluster.on_all(lambda node: node.shell("systemctl start reghad regha-drain"))
        cluster.trust(first.read("/etc/regha/ca.crt"))
        cluster.wait_healthy()
        yield cluster


def statuses(cluster, login):
    return {cluster.ping_status(login, node.address) for node in cluster.members}


def test_turn_on_the_shared_configuration(cluster):
    with under_load(cluster):
        cluster.paste_join_line(follow("Turn on the shared configuration", cluster.nodes["n1"]), "n2", "n3")


def test_require_a_login(cluster):
    assert statuses(cluster, None) == {200}
    with under_load(cluster) as traffic:
        password = printed_password(follow("Require a login", cluster.nodes["n2"]))
        cluster.client = cluster.client.using(login=("alice", password))
        assert not [failure for failure in traffic.take_failures() if "status 401" not in failure]
    assert statuses(cluster, None) == {401}
    assert statuses(cluster, cluster.client.login) == {200}


def test_restore_a_lost_cluster(cluster, tmp_path):
    """Only /srv/backup and the client's CA and login survive."""
    node, client = cluster.nodes["n3"], cluster.client
    cluster.push("saved", "v1")
    node.shell("mkdir /srv/backup; mount -t tmpfs backup /srv/backup")
    key = printed_recovery_key(follow("Back up", node))
    node.shell("cp -a /srv/backup /root")
    run("cp", "-a", node.root / "root/backup", tmp_path)
    cluster.close()
    cluster.open()
    node = cluster.nodes["n2"]
    cluster.client, cluster.members = client.using(network=cluster.lan.name), [node]
    run("cp", "-a", tmp_path / "backup", node.root / "srv")
    set_up, check, _ = blocks("Restore a lost cluster", "sh")
    cluster.paste_join_line(node.shell(f"echo {key} | {set_up}"), "n1", "n3")
    node.shell(check)
    node.shell("sed -zi 's/backup = {[^}]*};//' /etc/regha/regha.conf; reghactl apply")  # The nodes share no mount.
    cluster.pull("saved", "v1")
    assert statuses(cluster, None) == {401}
    with under_load(cluster):
        follow("Rotate the cluster key", node)
