# SPDX-License-Identifier: GPL-2.0-or-later
"""`reghactl setup --recommended` on a cluster that serves with htpasswd, and roles after a power failure."""

import concurrent.futures
import contextlib
import json
import os
import statistics
import threading
import time

import pytest

import guide
import registry
from default_cluster import USER, DefaultCluster, RolesCluster
from pulling_client import PullingClient
from real_clients import REFUSAL, RealClient
from shared_config import files_of, path_of, run
from waiting import wait_for

pytestmark = pytest.mark.cluster(make=DefaultCluster, fresh=True)


def turn_on_roles(node):
    """Returns the output of the guide's preview and of its command."""
    page = guide.PAGE.with_name("regha-operate.7.md")
    lines = "".join(guide.blocks("TURN ON THE RECOMMENDED SETTINGS", page=page)).splitlines()
    return [run(node, *line.split()[1:]) for line in lines]


@contextlib.contextmanager
def clients(cluster, image):
    """Pulls and uploads during the block, and before and after it. Fails if a request does."""
    stop, rounds = threading.Event(), [0, 0, 0]

    def work(number):
        while not stop.is_set():
            client = PullingClient(cluster)
            client.pull_image(image)
            client.upload(os.urandom(1000))
            rounds[number] += 1

    def wait_for_more():
        before = list(rounds)
        wait_for("the clients", lambda: all(rounds[i] > before[i] + 3 or job.done() for i, job in enumerate(jobs)), 120)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        jobs = [pool.submit(work, number) for number in range(len(rounds))]
        try:
            wait_for_more()
            yield rounds
            wait_for_more()
        finally:
            stop.set()
        for job in jobs:
            job.result()


def test_existing_cluster(cluster):
    node, image = cluster.nodes[1], cluster.push_image("kept")
    with clients(cluster, image) as rounds:
        preview, output = turn_on_roles(node)
    assert "clients must also reach TCP port 5002" in preview and "must be repeated" in preview
    assert output.index("TCP port 5002") < output.index("Testing the change")
    assert "--join" not in output and "password of" not in output

    client = PullingClient(cluster)
    client.request("DELETE", f"/v2/lab/kept/manifests/sha256:{image.digest}", 202)
    assert client.headers["Authorization"].startswith("Bearer ")
    roles = {user["name"]: user["role"] for user in node.ctl_json("user", "list")["users"]}
    assert roles == {USER: "admin", "regha-probe": "pull"}

    before = [(files_of(each), each.registry_pid()) for each in cluster.nodes]
    assert not json.loads(cluster.nodes[2].ctl("-j", "setup", "--yes", "--recommended", seconds=120).stdout)["changed"]
    assert [(files_of(each), each.registry_pid()) for each in cluster.nodes] == before
    return f"{sum(rounds)} pulls and uploads, without a failure"


@pytest.mark.long
@pytest.mark.cluster(make=RolesCluster, fresh=True)
def test_later_changes_keep_the_roles_working(cluster):
    node, vip = cluster.nodes[0], "192.0.2.102"
    assert "a port that nothing else uses" in run(node, "setup", "--yes", "--port", "5002", status=1)
    run(node, "setup", "--yes", "--address", vip)
    login = ("skopeo", "login", "--tls-verify=false", "--authfile", cluster.shared / "auth", "--password-stdin")
    cluster.client.run(*login, "--username", USER, f"{vip}:5000", text_in=cluster.password)


@pytest.mark.long
def test_real_clients_during_the_change(cluster):
    """Only containerd answers a second challenge. Another client's pull that spans the change may get a 401."""
    stop = threading.Event()

    def pull_until_stopped(client, command):
        results = []
        while not stop.is_set():
            results.append(client.shell(command, check=False))
        client.shell(command)
        return len(results), [done.stderr for done in results if done.returncode != 0]

    real_clients = [RealClient(cluster, name) for name in ("containerd", "docker", "podman", "skopeo")]
    commands = {client: client.prepare(100_000)["pull"] for client in real_clients}
    with concurrent.futures.ThreadPoolExecutor() as pool:
        jobs = {client.name: pool.submit(pull_until_stopped, client, command) for client, command in commands.items()}
        try:
            turn_on_roles(cluster.nodes[0])
        finally:
            stop.set()
    results = {name: job.result() for name, job in jobs.items()}
    assert not results["containerd"][1]
    for _, errors in results.values():
        assert not [error for error in errors if not REFUSAL.search(error)]
    return ", ".join(f"{name} {len(errors)} of {count} failed" for name, (count, errors) in results.items())


def time_to_first_pull(cluster, image):
    """Powers the Active node off. Returns the seconds until a client that keeps starting again has the image."""

    def pulls():
        with contextlib.suppress(OSError):
            PullingClient(cluster, connect_timeout_s=0.02).pull_image(image)
            return True

    victim = cluster.wait_primary(60)
    victim.power_off()
    started = time.monotonic()
    wait_for("a pull", pulls, 60, every=0.001)
    span = time.monotonic() - started
    cluster.revive(victim)
    cluster.wait_all_serve()
    return span


@pytest.mark.long
@pytest.mark.default_repeat(8)
def test_power_off_takes_as_long_with_roles(cluster, repeat):
    """The two logins alternate, so that a change of the machine's load affects both."""
    node, image = cluster.nodes[0], cluster.push_image("kept")
    config = path_of(node, registry.PATH)
    texts = {"htpasswd": config.read_text()}
    turn_on_roles(node)
    texts["roles"] = config.read_text()
    spans = {name: [] for name in texts}
    for name in [*texts] * repeat:
        config.write_text(texts[name])
        run(node, "apply")
        cluster.wait_all_serve()
        spans[name] += [time_to_first_pull(cluster, image) for _ in range(2)]
    medians = {name: statistics.median(values) for name, values in spans.items()}
    figure = "; ".join(
        f"{name} {medians[name]:.2f} s ({min(spans[name]):.2f} to {max(spans[name]):.2f})" for name in spans
    )
    assert medians["roles"] <= 1.2 * medians["htpasswd"], figure
    return figure
