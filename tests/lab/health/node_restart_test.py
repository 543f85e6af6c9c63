# SPDX-License-Identifier: GPL-2.0-or-later
"""The order, the modes and the refusals of `reghactl node restart`. The test stands in for regha-restart.service."""

import concurrent.futures
import uuid

import pytest

from garage import GarageCluster
from waiting import wait_for

TRIGGER, STATUS = "/run/regha/reghad/restart", "/run/regha/restart.status"

pytestmark = [pytest.mark.long, pytest.mark.steps, pytest.mark.cluster(make=GarageCluster)]


def modes(cluster):
    return [row["mode"] for node in cluster.nodes for row in node.ctl_json("show", "nodes") if row["self"]]


def restart(cluster, *names, result="finished -"):
    """Returns the finished command, and the nodes in the order of their restarts."""

    def serve_triggers():
        for node in cluster.nodes:
            if node.run("rm", TRIGGER, check=False).returncode == 0:
                assert not node.holds_vip() and not node.registry_pid() and cluster.serves()
                order.append(node)
                node.wait_pid("reghad", other_than=node.kill("reghad")[1])
                node.run("sh", "-c", f"umask 022; echo {result} {uuid.uuid4().hex} >{STATUS}")
        return command.done()

    order = []
    with concurrent.futures.ThreadPoolExecutor() as pool:
        command = pool.submit(cluster.nodes[0].ctl, "node", "restart", *names, check=False, seconds=200)
        wait_for("the end of the command", serve_triggers, 200, every=0.5)
    return command.result(), order


def refuses(cluster, cause, *words, status=6):
    done = cluster.nodes[0].ctl(*words, check=False)
    assert done.returncode == status and cause in done.stdout + done.stderr, done


def test_refusals(cluster):
    cluster.nodes[0].ctl("wait", "2m", "redundant", seconds=150)
    refuses(cluster, 'no node "n9"', "node", "restart", "n1", "n9", status=2)
    refuses(cluster, "does not run systemd", "node", "restart")
    for node in cluster.nodes:
        node.run("install", "-d", "/run/systemd/system")
    refuses(cluster, "not drained", "restart-step", "n2", "--trigger")


def test_active_node_is_last_and_modes_are_kept(cluster):
    first, second, third = cluster.nodes
    cluster.move_to(first)
    third.ctl("maint")
    wait_for("the heartbeat", lambda: first.ctl_json("show", "nodes")[2]["mode"] == "maintenance", 30)
    done, order = restart(cluster, "--dry-run")
    assert done.stdout.count("Would restart") == 3 and not order, done
    done, order = restart(cluster)
    assert done.returncode == 0 and order == [second, third, first], done
    assert modes(cluster) == ["ready", "ready", "maintenance"]
    third.ctl("ready")


def test_first_failure_stops_the_command(cluster):
    done, order = restart(cluster, "n1", "n2", result="failed regha-net")
    assert done.returncode == 1 and "regha-net.service did not restart" in done.stderr, done
    assert "reghactl node restart n1 n2" in done.stdout and order == cluster.nodes[:1], done
    assert modes(cluster) == ["drained", "ready", "ready"]
    order[0].ctl("ready")


def test_stopped_node_is_refused(cluster):
    def row():
        return cluster.nodes[0].ctl_json("show", "nodes")[2]

    node = cluster.nodes[2]
    node.stop()
    wait_for("the end of the heartbeats", lambda: not row()["reachable"], 30)
    refuses(cluster, "n3 is unreachable", "node", "restart", "n2")
