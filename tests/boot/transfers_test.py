# SPDX-License-Identifier: GPL-2.0-or-later
"""Under systemd, transfers of five minutes outlast a package upgrade, several restarts and a reboot."""
import os
import re
import signal

import pytest

from boot.minio_cluster import CLIENT_ADDRESS, MINIO_SETTINGS, VIP, MinioCluster
from slow_clients import LongTransfers, push_layer, short_requests
from waiting import wait_for

LONG_S = 300


class Cluster(MinioCluster):
    @property
    def api(self):
        return self.client.using(timeout_s=120, receive_buffer_bytes=32768)

    def node_of(self, connection):
        client = f"{CLIENT_ADDRESS}:{connection.sock.getsockname()[1]}"
        return next(node for node in self.members if node.run("ss", "-Htn", "state", "established", "dst", client))


def set_up(cluster):
    cluster.open()
    output = cluster.set_up("--no-roles --login alice")
    cluster.paste_join_line(output, "n2", "n3")
    cluster.client = cluster.client.using(login=("alice", re.search(r"shown only now:\s+(\S+)", output)[1]))
    cluster.trust(cluster.nodes["n1"].read("/etc/regha/ca.crt"))
    cluster.wait_healthy()


@pytest.mark.long
def test_upgrade_restarts_and_reboot(package, monkeypatch):
    # By default MinIO itself closes the connection of a pull that is this slow; see regha-storage(7).
    monkeypatch.setattr("boot.minio_cluster.MINIO_SETTINGS", MINIO_SETTINGS + "MINIO_IDLE_TIMEOUT=10m\n")
    with Cluster(package) as cluster:
        set_up(cluster)
        digest, first, running = push_layer(cluster), cluster.members[0], []
        requests = short_requests(cluster)
        for _ in range(2):
            running.append(LongTransfers(cluster, digest, cluster.members))
            first.shell("reghactl certificate renew")
        assert first.show("regha-registry@registry:3.service", "ActiveState") == "active"
        running.append(LongTransfers(cluster, digest, cluster.members))
        for node in cluster.members:
            node.install_package(package)
        cluster.wait_healthy()
        active = next(node for node in cluster.members if VIP in node.run("ip", "-o", "address"))
        running.append(LongTransfers(cluster, digest, [active]))
        os.kill(active.leader, signal.SIGRTMIN + 4)  # systemctl poweroff
        for transfers in running:
            wait_for(f"{LONG_S} s", lambda transfers=transfers: transfers.seconds >= LONG_S, 2 * LONG_S, 0.5)
            assert active.nspawn.poll() is None
            transfers.finish()
        active.nspawn.wait(120)
        active.boot()
        cluster.wait_healthy()
        requests.finish()
        return f"20 transfers of {LONG_S} s or more, and {requests.count} short requests"
