# SPDX-License-Identifier: GPL-2.0-or-later
"""The latest release's cluster gets the self-contained package node by node, and then Distribution 3, under load.

upgrade_test.py and registry_upgrade_test.py have the long cases: refusals, rollbacks and downgrades.
"""

import pytest

import registry
from boot import distribution
from boot.operate import (
    follow,
    install_in_turn,
    printed_password,
    running_version,
    under_load,
    wait_for_registry_version,
)
from waiting import wait_for

pytestmark = pytest.mark.steps
REPOSITORY, TAG = "team/app", "before"
# As on a busy machine, a restart of regha-vrrp takes longer than its peers wait for an advert.
SLOW_VRRP_START = """cd /run/systemd/system; mkdir -p regha-vrrp.service.d
    printf '[Service]\\nExecStartPre=/bin/sleep 0.5\\n' >regha-vrrp.service.d/slow.conf; systemctl daemon-reload"""


@pytest.fixture(scope="module")
def cluster(open_cluster, former):
    with pytest.MonkeyPatch.context() as patch, open_cluster(regha=former) as cluster:
        patch.setattr(distribution, "SELECTED", registry.Registry(2))
        cluster.create().push(REPOSITORY, TAG)
        cluster.on_all(lambda node: node.shell(SLOW_VRRP_START))
        yield cluster


def releases(cluster):
    return set(map(running_version, cluster.members))


def test_two_releases_share_the_cluster(cluster, self_contained):
    new, _, old = sorted(cluster.members, key=lambda node: node.has_vip())
    with under_load(cluster):
        assert install_in_turn(cluster, [new], self_contained.deb) == ["command"]
        assert len(releases(cluster)) == 2
        for node, user in ((new, "from-new"), (old, "from-old")):
            password = printed_password(node.shell(f"reghactl user add {user} --role pull"))
            cluster.client.using(login=(user, password), reuses_connection=False).pull(REPOSITORY, TAG)
    return " beside ".join(sorted(releases(cluster)))


def test_upgrade_ends_on_distribution_3(cluster, self_contained):
    outdated = [node for node in cluster.members if not node.path(registry.PROGRAMS[3]).exists()]
    with under_load(cluster) as traffic:
        install_in_turn(cluster, outdated, self_contained.deb)
        assert len(releases(cluster)) == 1
        wait_for_registry_version(cluster, 2)
        follow("Move to Distribution 3", cluster.members[0])
        wait_for_registry_version(cluster, 3)
    cluster.pull(REPOSITORY, TAG)
    for node in cluster.members:
        wait_for("good verdicts", lambda node=node: node.metric_values("regha_client_check_success") == [1, 1], 360, 1)
    return f"{traffic.count} images pushed and pulled without a failure"
