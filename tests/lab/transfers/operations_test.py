# SPDX-License-Identifier: GPL-2.0-or-later
"""No planned operation cuts a pull or a push of a client that never retries."""
import contextlib
import re
import signal
import time

import pytest

import garage
import registry
from default_cluster import ROUTER, DefaultCluster, DefaultGarageCluster
from paths import ROOT
from registry_client import CONNECTION_ERRORS
from shared_config import COMMAND_S, REGHA_CONF, edit, path_of, run
from sharing import states
from slow_clients import STEP_S, LongTransfers, Pull, Repeating, begin, push_layer, short_requests
from upgrade import build, replace
from waiting import wait_for

LONG_S = 300
SLOW_TRANSFER_S = 35
ROLLING_DELAY_S = 20  # the second node's turn in a rolling restart: twice start_timeout
PROCESSES_MAX = 7  # with stalled clients; nine are possible only while all have transfers

pytestmark = pytest.mark.cluster(make=DefaultCluster)


def replace_in_config(node, pattern, text):
    file = path_of(node, registry.PATH)
    file.write_text(re.sub(pattern, text, file.read_text(), count=1))


def apply_config(cluster):
    node = cluster.nodes[0]
    edit(node, registry.PATH, "", f"# {time.monotonic()}\n")
    run(node, "apply")


def add_user(cluster):
    run(cluster.nodes[1], "user", "add", f"user{time.monotonic_ns()}")


def renew_certificate(cluster):
    run(cluster.nodes[2], "certificate", "renew")


def rotate_keys(cluster):
    run(cluster.nodes[0], "key", "rotate")


def switch_over(cluster):
    active = cluster.wait_primary(30)
    target = next(node for node in cluster.nodes if node is not active)
    run(active, "switchover", ROUTER, "to", target.name)


def change_s3_key(cluster):
    node, access_key, secret_key = cluster.nodes[0], "GK" + "2c" * 12, "5e" * 32
    node.run(cluster.minio.program, "key", "import", "--yes", "-n", "second", access_key, secret_key)
    node.run(cluster.minio.program, "bucket", "allow", "--read", "--write", garage.BUCKET, "--key", access_key)
    node.run("reghactl", "setup", "--yes", "--access-key", access_key, environment={"REGHA_SECRET_KEY": secret_key},
             seconds=COMMAND_S)


def registry_of(node):
    return node.ctl_json("show", "registries")[0]


def wait_until_nothing_drains(cluster):
    wait_for("the old processes to exit",
             lambda: all(registry_of(node)["draining_processes"] == 0 for node in cluster.nodes), 120, every=0.3)


def keep_going(transfers, seconds):
    wait_for(f"the transfers to last {seconds} s", lambda: transfers.seconds >= seconds, seconds + 60, every=0.5)


def test_changes_and_drain_cut_no_transfer(cluster):
    last = cluster.nodes[-1]
    transfers, requests = LongTransfers(cluster, push_layer(cluster)), short_requests(cluster)
    renew_certificate(cluster)
    wait_for("each node to list its old process", lambda: all(
        "2 connections" in (registry_of(node)["draining"] or "") for node in cluster.nodes), 30, every=0.3)
    for operation in (add_user, apply_config, switch_over):
        operation(cluster)
    last.init.send(signal.SIGTERM)
    keep_going(transfers, transfers.seconds + 3 * STEP_S)
    assert last.init.poll() is None
    transfers.finish()
    assert last.init.wait(120) == 0
    requests.finish()
    cluster.start([last])
    cluster.wait_all_serve()
    return f"6 transfers of {transfers.seconds:.0f} s, and {requests.count} short requests"


def change_with_stalled_clients(cluster, count):
    digest, stalled, most = push_layer(cluster), [], 0
    requests = short_requests(cluster)
    for _ in range(count):
        cluster.wait_all_serve()
        stalled += begin(cluster, Pull, digest, cluster.nodes)
        apply_config(cluster)
        most = max(most, *(registry_of(node)["draining_processes"] + 1 for node in cluster.nodes))
    wait_until_nothing_drains(cluster)
    requests.finish()
    assert most <= PROCESSES_MAX
    assert all(node.log_text().count("because its connections had stalled") == count for node in cluster.nodes)
    return f"{count} changes, {requests.count} requests without a failure, at most {most} processes on a node"


def test_stalled_clients_are_closed(cluster):
    edit(cluster.nodes[0], REGHA_CONF, "registries = ( {", 'registries = ( { stall_timeout = "8s";')
    return change_with_stalled_clients(cluster, 2)


def test_rolling_restart_waits_for_the_previous_node(cluster):
    """Without overlapping processes, the first node serves nothing until its transfer has finished."""
    first, *others = cluster.nodes
    edit(first, REGHA_CONF, "registries = ( {", "registries = ( { handover = false;")
    run(first, "apply")
    cluster.wait_all_serve()
    pids = {node: node.registry_pid() for node in cluster.nodes}
    (pull,) = begin(cluster, Pull, push_layer(cluster), [first])
    reader = Repeating(pull.step, STEP_S)
    edit(first, registry.PATH, "", "# changed\n")
    apply = first.spawn("reghactl", "apply")
    wait_for("the first node to stop serving", lambda: states(others[0]).get(first.name) != {"serves"}, 60, every=0.3)
    requests, end = short_requests(cluster), time.monotonic() + ROLLING_DELAY_S + 3

    def has_waited():
        restarted = [node.name for node in others if node.registry_pid() != pids[node]]
        assert not restarted or first.registry_pid() != pids[first], f"{restarted} did not wait"
        return time.monotonic() > end
    wait_for("the turn of the second node to pass", has_waited, 60, every=0.5)
    reader.finish()
    with contextlib.suppress(*CONNECTION_ERRORS):  # on a slow machine, the 35 s may be over
        pull.finish()
    assert apply.wait(COMMAND_S) == 0
    requests.finish()
    assert all(node.registry_pid() not in (None, pids[node]) for node in cluster.nodes)


@pytest.mark.long
@pytest.mark.cluster(make=DefaultCluster, fresh=True)
def test_ten_changes_with_stalled_clients(cluster):
    return change_with_stalled_clients(cluster, 10)


@pytest.mark.long
@pytest.mark.cluster(make=DefaultGarageCluster, fresh=True)
def test_five_minute_transfers_across_each_operation(cluster):
    """Each operation meets transfers that have just begun, and those of the operations before it."""
    digest, running = push_layer(cluster), []
    requests = short_requests(cluster)
    operations = (add_user, renew_certificate, apply_config, rotate_keys, change_s3_key, switch_over)
    for operation in operations:
        cluster.wait_all_serve()
        running.append(LongTransfers(cluster, digest))
        operation(cluster)
    cluster.wait_all_serve()
    active = cluster.wait_primary(30)
    running.append(LongTransfers(cluster, digest))
    drain = active.spawn("reghactl", "drain")
    for transfers in running:
        keep_going(transfers, LONG_S)
        assert drain.poll() is None
        transfers.finish()
    assert drain.wait(120) == 0
    wait_until_nothing_drains(cluster)
    cluster.nodes[0].run(cluster.minio.program, "key", "delete", "--yes", garage.ACCESS_KEY)
    LongTransfers(cluster, digest, [node for node in cluster.nodes if node is not active]).finish()
    requests.finish()
    return f"{6 * len(running)} transfers of {LONG_S} s or more, and {requests.count} short requests"


@pytest.mark.long
@pytest.mark.cluster(make=lambda: DefaultCluster(build=build("40a66469", "regha-setup", "regha-admin")), fresh=True)
def test_upgrade_corrects_the_timeout(cluster):
    """The transfers during the upgrade finish. The registries restart once they are idle, and then drain in full."""
    digest = push_layer(cluster)
    transfers, pids = LongTransfers(cluster, digest), {node: registry_of(node)["pid"] for node in cluster.nodes}
    cluster.nodes[0].run("cp", "-a", ROOT / "build/bin", "/media/coming")
    for node in cluster.nodes:
        replace(cluster, node, "/media/coming")
    keep_going(transfers, 2 * SLOW_TRANSFER_S)
    transfers.finish()
    wait_for("each registry to restart", lambda: all(
        registry_of(node)["pid"] not in (None, 0, pids[node]) for node in cluster.nodes), 60, every=0.3)
    cluster.wait_all_serve()
    transfers = LongTransfers(cluster, digest)
    renew_certificate(cluster)
    keep_going(transfers, transfers.seconds + SLOW_TRANSFER_S)
    transfers.finish()
