# SPDX-License-Identifier: GPL-2.0-or-later
"""Four minimal machines with MinIO and the self-contained package serve docker through the loss of each one."""

import time

import pytest

from boot.client_machine import DockerMachine, printed_commands
from boot.minio_cluster import MinioCluster
from boot.nspawn_machine import codename
from boot.offline_root import offline_root
from boot.operate import REGHA_CONF
from boot.recommended import ADDRESSES
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.steps]
RUNNING_REGISTRIES = {"active-active": 4, "active-standby": 1}
OUTAGE_LIMIT_S = 15


@pytest.fixture(scope="module")
def cluster(open_cluster, self_contained):
    root = offline_root(codename(), ("polkitd", "libnss-myhostname"), ())
    with open_cluster(MinioCluster, regha=self_contained.deb, minimal_root=root) as cluster:
        password = cluster.create().client.login[1]
        cluster.docker = cluster.enter_context(DockerMachine()).start(cluster.lan, "10.0.0.201")
        cluster.docker.start_docker()
        cluster.docker.paste(printed_commands(cluster.members[0]), password)
        cluster.docker.push_new("first")
        yield cluster


@pytest.fixture(scope="module", params=RUNNING_REGISTRIES)
def mode(request, cluster):
    def count_registries():
        return sum(node.status("pgrep", "-f", "^/usr/lib/regha/registry serve") == 0 for node in cluster.members)

    cluster.members[0].shell(f"sed -i -E 's/active-(active|standby)/{request.param}/' {REGHA_CONF}; reghactl apply")
    wait_for(request.param, lambda: count_registries() == RUNNING_REGISTRIES[request.param], 120, 1)


@pytest.mark.usefixtures("mode")
@pytest.mark.parametrize("name", ADDRESSES)
def test_docker_is_served_without_a_node(cluster, name):
    """The node has the VIP when it loses power, and its MinIO server goes with it."""
    node, docker = cluster.nodes[name], cluster.docker
    node.shell("reghactl wait 10m redundant")
    if cluster.active() is not node:
        node.shell(f"reghactl switchover to {name}")
    docker.shell("docker image prune --all --force")
    started = time.monotonic()
    node.cut_power()
    docker.wait_for("a pull", lambda: docker.try_shell("docker pull $REGISTRY/docker/app:first")[0] == 0)
    seconds = time.monotonic() - started
    docker.check()
    pushed = docker.push_new(f"without-{name}")
    node.power_on()
    cluster.wait_healthy()
    assert docker.pull(f"without-{name}") == pushed
    assert seconds < OUTAGE_LIMIT_S
    return f"docker had pulled {seconds:.1f} s after the loss"
