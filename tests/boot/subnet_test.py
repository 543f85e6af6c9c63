# SPDX-License-Identifier: GPL-2.0-or-later
"""The production cluster, with the Garage that setup created, moves to another subnet as the manual describes."""

import pytest

from boot.operate import REGHA_CONF, blocks, guide
from boot.procedure_cluster import DOCKER_ADDRESS, ProcedureCluster
from boot.production import NETWORKS
from boot.recommended import CLIENT_ADDRESS, VIP
from boot.renumbering import OLD_SUBNET, move_machines, moved
from processes import run

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("ends_with_docker")]


@pytest.fixture
def cluster(open_cluster, package):
    with open_cluster(ProcedureCluster, regha=package) as cluster:
        yield cluster.create()


def move_site(cluster):
    move_machines(cluster)
    run("ip", "-n", cluster.lan.name, "address", "add", CLIENT_ADDRESS, "dev", "lan")  # The cache's upstream stays.
    cluster.docker.shell(f"ip address flush eth0; ip address add {moved(DOCKER_ADDRESS)}/24 dev eth0")


@pytest.mark.parametrize("ca", ["kept", "replaced"])
def test_images_and_logins_stay(cluster, ca):
    first = cluster.members[0]
    stop, setup = blocks("Move to another subnet", "sh")
    cluster.push("app", "before")
    if ca == "replaced":
        replace_ca, finish = guide("Replace the CA")
        first.shell(f"{replace_ca} --permit {moved(VIP)}\n{finish}")
        cluster.client = cluster.client.using(tls=cluster.trust_own_ca())
        cluster.paste_client_commands()

    cluster.on_all(lambda node: node.shell(stop))
    move_site(cluster)
    for setting in (f'"{CLIENT_ADDRESS}"', NETWORKS):
        first.path(REGHA_CONF).write_text(first.read(REGHA_CONF).replace(setting, moved(setting)))
    cluster.paste_join_line(first.shell(f"{setup.strip()} --open-firewall"), "n2", "n3")
    cluster.point_names_to(moved(VIP))
    cluster.wait_healthy()

    cluster.pull("app", "before")
    cluster.push("app", "after")
    for node in cluster.members:
        assert OLD_SUBNET not in node.shell("cat /etc/garage.toml; garage status")
    first.shell("reghactl wait 4m redundant; reghactl verify --deep")
