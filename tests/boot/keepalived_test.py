# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-migrate(7) turns MinIO, keepalived and one registry into a cluster, which then serves docker through faults."""

import re
import time

import pytest

import registry
from boot.first_pull import readme
from boot.keepalived_cluster import Design, KeepalivedCluster, Load
from boot.operate import CONFIG_YML, REGHA_CONF
from boot.system import backups, short_run, stores
from boot.system.runner import SERVICE_TIMEOUT_S, Runner
from waiting import LabError, wait_for

pytestmark = pytest.mark.steps
SHORT_DESIGN = "killall"
DESIGNS = {
    "killall": Design("active-standby", "/usr/bin/killall -0 minio"),
    "curl": Design("active-active", "/usr/bin/curl -sf http://localhost:9000/minio/health/live"),
    "containers": Design("active-standby", "/bin/sh -c 'docker ps | grep -q minio'", has_containers=True),
    # keepalived would resolve the link pidof, and run killall5.
    "pidof": Design("active-active", "/bin/sh -c 'pidof minio'", has_distribution_3=False),
    "none": Design("active-standby", has_login=True),
}


@pytest.fixture(
    scope="module",
    params=[pytest.param(name, marks=() if name == SHORT_DESIGN else pytest.mark.long) for name in DESIGNS],
)
def cluster(request, open_cluster, package):
    options = {"design": DESIGNS[request.param], "package": package}
    with backups.shared_mount() as mount, open_cluster(KeepalivedCluster, nspawn_options=mount, **options) as cluster:
        yield cluster.create()


def time_until_success(what, transfer):
    """The result includes docker's own timeouts and retries."""
    started = time.monotonic()

    def succeeds():
        try:
            transfer()
        except LabError as error:
            print(error)
            return False
        return True

    wait_for(what, succeeds, 300, 0.5)
    return f"{what} after {time.monotonic() - started:.0f} s"


def wait_until_served(cluster):
    return time_until_success("docker's pull and push", cluster.docker.check)


def test_migration_interrupts_clients_only_as_announced(cluster):
    load = Load(cluster.docker)
    with load.running():
        started, ended = cluster.migrate(load)
        cluster.wait_redundant()
        load.wait_for_new_push()
    assert not [error for first, last, error in load.failures if last < started or first > ended]
    load.check_pushes()
    assert (registry.PROGRAMS[3] in cluster.primary.read(REGHA_CONF)) == cluster.design.has_distribution_3
    cluster.on_all(lambda node: node.shell("systemctl is-enabled regha-drain; systemctl is-active regha-drain"))
    pushes = len(load.image_ids) + len(load.copies)
    return f"{pushes} pushes kept; {len(load.failures)} transfers failed in a step of {ended - started:.0f} s"


def test_example_in_readme_has_the_vrrp_settings_that_ran_beside_keepalived(cluster):
    setting = re.compile(r"\b(?:vrid|addresses|version|advert_interval|legacy_password|transport) = [^;]*;")
    example = set(setting.findall(" ".join(readme("On an existing MinIO"))))
    assert example and example == set(setting.findall(cluster.primary.read(REGHA_CONF)))


def test_hung_minio_moves_the_vip(cluster):
    active = cluster.active()
    active.shell("pkill -STOP -x minio")
    figure = wait_until_served(cluster)
    assert cluster.active() is not active
    active.shell("pkill -CONT -x minio")
    return figure


@pytest.mark.long
def test_edit_on_a_backup_reaches_all_nodes(cluster):
    cluster.wait_redundant()
    cluster.backups[-1].shell(f"echo '  headers: {{X-Edited: [again]}}' >>{CONFIG_YML}; reghactl apply")
    assert all("X-Edited" in node.read(CONFIG_YML) for node in cluster.members)
    cluster.docker.shell("curl -si $REGISTRY/v2/ | grep X-Edited")


@pytest.mark.long
def test_hung_registry_is_replaced(cluster):
    cluster.wait_redundant()
    cluster.active().shell("pkill -STOP -x '(docker-)?registry'")
    return wait_until_served(cluster)


@pytest.mark.long
def test_loss_of_the_primary(cluster):
    cluster.wait_redundant()
    if cluster.active() is not cluster.primary:
        cluster.primary.shell("reghactl switchover to n1")
    cluster.primary.cut_power()
    figure = wait_until_served(cluster)
    assert "vip-not-served" not in cluster.active().try_shell("reghactl show health")[1]
    pushed = cluster.docker.push_new("without-n1")
    cluster.primary.power_on()
    cluster.wait_redundant()
    assert cluster.docker.pull("without-n1") == pushed
    return figure


@pytest.mark.long
def test_reboot_of_each_node(cluster):
    for node in cluster.members:
        cluster.wait_redundant()
        if cluster.design.has_containers:
            node.shell("reghactl maint")
        node.shut_down()
        cluster.docker.check()
        node.power_on()
        if cluster.design.has_containers:
            node.shell("reghactl ready")
        cluster.docker.check()


@pytest.mark.long
def test_two_lost_nodes_leave_pulls(cluster):
    cluster.wait_redundant()
    active = cluster.active()
    second, survivor, _ = (node for node in cluster.members if node is not active)
    cluster.on_all(lambda node: node.cut_power(), (active, second))
    figure = time_until_success("docker's pull", lambda: cluster.docker.pull("first"))
    wait_for("the cause", lambda: "write quorum" in survivor.try_shell("reghactl show health")[1], 120, 1)
    cluster.on_all(lambda node: node.power_on(), (active, second))
    started = time.monotonic()
    figure += f"; on their return, {wait_until_served(cluster)}"
    cluster.wait_healthy()
    figure += f", and healthy after {time.monotonic() - started:.0f} s"
    cluster.docker.check()
    return figure


@pytest.mark.parametrize("cluster", [SHORT_DESIGN], indirect=True)
def test_whole_system_without_one_minio(cluster):
    """The short form of `whole_system.py --minio`. It comes last, because it changes the configuration."""
    cluster.wait_redundant()
    runner = Runner(stores.Minio(cluster, is_versioned=True), seed=1)
    runner.run(short_run.MINIO_ROUNDS)
    short_run.require_success(runner.history, short_run.find_violations(runner.history, SERVICE_TIMEOUT_S))
    saved = [read for read in runner.history.select("read", "snapshot") if read.value]
    assert len(saved) > sum(stores.LARGE_REPOSITORIES.values())
    return f"{len(saved)} tags in {len(runner.history.select('restore'))} snapshots"
