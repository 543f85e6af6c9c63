# SPDX-License-Identifier: GPL-2.0-or-later
"""Roles and their token issuer, on three nodes behind a load-balanced port."""

import contextlib
import json
import os
import re
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

import registry
from cluster import REGISTRY
from lab import VIP
from oci import digest as digest_of
from registry_client import CONNECTION_ERRORS
from shared_config import ADMIN, COMMAND_S, REGHA_CONF, REGISTRY_CONFIG, SharedCluster, edit, path_of, run
from token_client import TokenClient, claims_of
from waiting import wait_for

PASSWORD = "chosen password"
ISSUER = "regha-issuer"
USERS = "/etc/docker/registry/htpasswd"
SIGNING_KEY = "/etc/docker/registry/token.key"
# user: its options, and whether it may pull, push, mount from team/, mount from other/, delete and list the catalog
ROLES = {
    "reader": (("--role", "pull"), "y-----"),
    "writer": (("--role", "push"), "yyyy--"),
    "alice": (("--role", "admin"), "yyyyyy"),
    "team": (("--role", "push", "--repository", "base", "--repository", "team/*"), "yyy---"),
    "lead": (("--role", "admin", "--repository", "team/*"), "yyy-y-"),
    "guest": (("--role", "admin", "--repository", "other/*"), "------"),
    "ci": (("--role", "pull", "--repository", "*", "--role", "push", "--repository", "team/*", "--catalog"), "yyyy-y"),
}


def change(node, *words, text_in=""):
    return json.loads(node.run("reghactl", "-j", *words, seconds=COMMAND_S, text_in=text_in).stdout)


def add_user(node, name, *options):
    return change(node, "user", "add", name, *options, "--password-stdin", text_in=PASSWORD)


class LoginCluster(SharedCluster):
    """Starts with TLS and the user alice, but without roles."""

    def configure(self, **options):
        super().configure(**options)
        self.write(
            registry.PATH,
            REGISTRY_CONFIG.replace("storage:\n", "storage:\n  delete:\n    enabled: true\n"),
            0o640,
            "docker-registry",
        )
        for node in self.nodes:
            edit(node, REGHA_CONF, "config = ", 'token_lifetime = "2s"; config = ')

    def prepare(self, node):
        node.run(ADMIN, "certificate", "install", "--own-ca")
        node.run(ADMIN, "user", "add", "alice", "--password-stdin", text_in=PASSWORD)

    def start_and_wait(self):
        first = self.nodes[0]
        self.prepare(first)
        for node in self.nodes[1:]:
            for directory in ("regha", "docker/registry"):
                self.client.run("cp", "-aT", first.etc / directory, node.etc / directory)
        return super().start_and_wait()

    def user(self, name, password=PASSWORD):
        return TokenClient(
            self.client,
            f"https://{REGISTRY}",
            name and f"{name}:{password}",
            path_of(self.nodes[0], "/etc/regha/ca.crt"),
        ).ping()

    def serves(self, path="/v2/"):
        with contextlib.suppress(*CONNECTION_ERRORS):
            return self.user("alice").catalog() == 200
        return False


class OneNode(LoginCluster):
    """Starts with roles and all users."""

    def __init__(self, version=None):
        super().__init__(nodes=("n1",), registry_version=version)

    def prepare(self, node):
        edit(node, registry.PATH, "", "  headers:\n    Access-Control-Allow-Origin: ['https://ui.test']\n")
        super().prepare(node)
        node.run(ADMIN, "user", "enable-roles")
        for name, (options, _) in ROLES.items():
            node.run(ADMIN, "user", "add", name, *options, "--password-stdin", text_in=PASSWORD)


def try_all(cluster, client):
    admin = cluster.user("alice")
    assert (admin.push("team/app"), admin.push("other/app")) == (201, 201)
    digest = admin.get_manifest("team/app").getheader("Docker-Content-Digest")
    statuses = (
        client.pull("team/app"),
        client.push("team/new"),
        client.mount("team/copy", "team/app"),
        client.mount("team/copy", "other/app"),
        client.delete("team/app", digest),
        client.catalog(),
    )
    return "".join(
        {success: "y", 401: "-"}[status]
        for status, success in zip(statuses, (200, 201, 201, 201, 202, 200), strict=True)
    )


@pytest.mark.cluster(make=lambda: OneNode(2))
def test_roles_on_distribution_2(cluster):
    check_roles(cluster, "docker-registry")


@pytest.mark.cluster(make=lambda: OneNode(3))
def test_roles_on_distribution_3(cluster):
    check_roles(cluster, "registry")


def check_roles(cluster, process):
    node = cluster.nodes[0]
    assert node.pids(process)
    assert {name: try_all(cluster, cluster.user(name)) for name in ROLES} == {
        name: row[1] for name, row in ROLES.items()
    }
    probe = cluster.user(*path_of(node, "/etc/regha/credentials/registry-probe").read_text().strip().split(":"))
    assert (try_all(cluster, probe), probe.pull("regha/probe"), probe.push("regha/probe")) == ("------", 404, 401)
    assert try_all(cluster, cluster.user(None)) == "------"
    patterns = 'anonymous_repositories = ( "public", "other/*" );'
    edit(node, REGHA_CONF, "config = ", f"{patterns} config = ")
    node.ctl("reload")
    wait_for("the anonymous patterns", lambda: cluster.user(None).pull("other/app") == 200, 30)
    assert try_all(cluster, cluster.user(None)) == "------"
    edit(node, REGHA_CONF, patterns, "anonymous_pull = true;")
    node.ctl("reload")
    wait_for("anonymous pull", lambda: cluster.user(None).pull("team/app") == 200, 30)
    assert try_all(cluster, cluster.user(None)) == "y-----"
    assert cluster.user("reader", "wrong").ask("repository:team/app:pull").status == 401
    assert cluster.user("reader", "wrong").ask().getheader("Access-Control-Allow-Origin") == "https://ui.test"
    wait_for("the metric", lambda: node.metric("regha_logins_total", result="repeated") == 1, 30)
    manifest = cluster.user("reader").get_manifest("other/app")
    (image,) = node.ctl_json("images", "other/*:l*")["images"]
    assert (image["digest"], image["bytes"]) == (digest_of(manifest.body), len(manifest.body) + len("{}"))
    assert re.search(r"^team/app +latest +sha256:", node.ctl("images").stdout, re.M)
    log = node.log_text()
    assert 'user="lead" repository=team/app actions=push,delete address=' in log
    assert 'user="reader" repository' not in log and PASSWORD not in log


def transitions(cluster):
    return [node.metric("regha_vrrp_transitions_total") for node in cluster.nodes]


def wait_healthy(cluster):
    def is_healthy(node):
        return node.ctl("nagios", check=False).returncode == 0 and not any(
            row["shallow"] for row in node.ctl_json("show", "probes")
        )

    wait_for("health", lambda: all(map(is_healthy, cluster.nodes)), 60, every=0.3)


@contextlib.contextmanager
def load(cluster, step, thread_count=2, may_move=False):
    """Repeats step(client) without a failover, and yields the list of its results."""
    results, done, before = [], threading.Event(), transitions(cluster)

    def repeat():
        client = cluster.user("alice")
        while not done.wait(0.02):
            results.append(step(client))

    with ThreadPoolExecutor(thread_count) as pool:
        threads = [pool.submit(repeat) for _ in range(thread_count)]
        try:
            wait_for("the clients", lambda: results, 60)
            yield results
            count = len(results)
            wait_for("more requests", lambda: len(results) > count + 4 or any(t.done() for t in threads), 60)
        finally:
            done.set()
        for thread in threads:
            thread.result()
    assert may_move or transitions(cluster) == before


def push_and_pull(client):
    name = f"load/{threading.get_ident()}"
    return client.push(name, str(time.monotonic_ns()).encode()), client.pull(name)


def steps(test):
    return pytest.mark.cluster(make=LoginCluster)(pytest.mark.steps(test))


@steps
def test_turning_roles_on(cluster):
    """Like any client, this one follows a changed challenge."""

    def pull(client):
        return client.pull("base") == 200 or client.ping().pull("base") == 200

    node = cluster.nodes[1]
    assert "enable-roles" in run(node, "user", "add", "bob", "--role", "pull", status=6)
    preview = run(node, "user", "enable-roles", "--dry-run")
    assert "TCP port 5002" in preview and "must be repeated" in preview
    assert cluster.user("alice").push("base") == 201
    wait_healthy(cluster)
    with load(cluster, pull) as results:
        assert change(node, "user", "enable-roles")["realm"] == f"https://{VIP}:5002/token"
    assert all(results)
    assert cluster.user("alice").realm and cluster.serves()
    assert not change(node, "user", "enable-roles")["changed"]
    wait_healthy(cluster)
    return f"{len(results)} pulls, none failed"


@steps
def test_users_change_on_all_nodes(cluster):
    def granted():
        answers = [cluster.user("bob").ask("repository:base:*", address=node.address) for node in cluster.nodes]
        return [
            answer.status == 200 and claims_of(json.loads(answer.body)["token"])["access"][0]["actions"]
            for answer in answers
        ]

    n1, n2, n3 = cluster.nodes
    pids = [node.registry_pid() for node in cluster.nodes]
    with load(cluster, push_and_pull) as results:
        add_user(n1, "bob", "--role", "pull", "--repository", "*", "--role", "push", "--repository", "base")
        assert granted() == [["pull", "push"]] * 3
        assert "up to 62 s" in run(n2, "user", "add", "bob", "--role", "pull", "--repository", "b*")
        assert granted() == [["pull"]] * 3
        assert "bob  pull on b*\n" in run(n2, "user", "list")
        assert change(n3, "user", "remove", "bob")["remaining_access_seconds"] == 62
        assert granted() == [False] * 3
    assert set(results) == {(201, 200)}
    assert [node.registry_pid() for node in cluster.nodes] == pids


@steps
def test_odd_requests(cluster):
    client = cluster.user("alice")
    odd = ("repository:../a:pull", "repository:a\0b:pull", 'repository:a"b:pull', "repository:*:*", "registry:x:*", "")
    assert claims_of(client.token(*odd))["access"] == []
    assert len(claims_of(client.token(*(f"repository:r{i}:pull" for i in range(150))))["access"]) == 128
    assert client.send("POST", client.realm, body="grant_type=password").status == 404
    for header in ("Basic", "Basic !!!", "Basic Og==", "Bearer x"):
        assert client.send("GET", client.realm, {"Authorization": header}).status == 401
    with contextlib.suppress(ConnectionError, OSError):
        assert client.ask("x" * 100_000).status in (414, 431)
    wait_for("the limit", lambda: cluster.user("mallory", str(time.monotonic_ns())).ask().status == 429, 60, every=0)
    assert client.ask().status == 200


def kill_and_wait_for_issuer(node, process):
    node.wait_pid(process, 30, other_than=node.kill(process)[1])
    wait_for("the issuer", lambda: node.ctl("bundle", "admin", "no-issuer", check=False).stdout == "-\n", 30)


@steps
def test_killed_issuer_fails_no_client_that_retries_once(cluster):
    def ask(client):
        with contextlib.suppress(*CONNECTION_ERRORS):
            return client.ask("repository:base:pull").status, "first"
        return client.ask("repository:base:pull").status, "second"

    def kill(node, process):
        kill_and_wait_for_issuer(node, process)
        assert cluster.user("alice").ask(address=node.address).status == 200
        wait_healthy(cluster)

    active = cluster.primary()
    with load(cluster, ask, 4) as results:
        for node in cluster.nodes:
            kill(node, ISSUER)
        kill(active, "reghad")  # The new one gets the socket from the issuer.
        kill(active, ISSUER)
    assert {status for status, _ in results} == {200}
    return f"{len(results)} tokens, {results.count((200, 'second'))} at the second attempt"


@steps
@pytest.mark.long
def test_socket_survives_while_reghad_waits_for_a_majority(cluster):
    """The new issuer gets no files in that time, so only reghad has the socket. That time must stay below 3 s."""

    def socket_inodes():
        return re.findall(r"ino:(\d+)", node.run("ss", "-Hltne", "sport = :5002").stdout)

    node = cluster.primary()
    (inode,) = socket_inodes()
    with contextlib.ExitStack() as stack:
        for other in cluster.nodes:
            if other is not node:
                stack.callback(os.kill, other.kill("reghad", signal.SIGSTOP)[1], signal.SIGCONT)
        kill_and_wait_for_issuer(node, "reghad")
        kill_and_wait_for_issuer(node, ISSUER)
    wait_healthy(cluster)
    assert socket_inodes() == [inode]


@steps
def test_rotation_of_the_signing_key(cluster):
    node = cluster.nodes[2]
    old_key = path_of(node, SIGNING_KEY).read_text()
    client = cluster.user("alice")
    old_token = {"Authorization": "Bearer " + client.token()}
    assert client.send("GET", client.url + "/v2/", old_token).status == 200
    with load(cluster, push_and_pull) as results:
        change(node, "user", "rotate-key")
    assert set(results) == {(201, 200)}
    for other in cluster.nodes:
        if other.registry_pid():
            assert client.send("GET", client.url + "/v2/", old_token, address=other.address).status == 401
        trusted = path_of(other, "/etc/docker/registry/token.crt").read_text()
        assert trusted.count("BEGIN") == 1 and trusted not in old_key
    return f"{len(results)} pushes and pulls, none failed"


@steps
@pytest.mark.long
@pytest.mark.default_repeat(4)
def test_handover_fails_no_login(cluster, repeat):
    with load(cluster, lambda client: client.ask().status, 6, may_move=True) as results:
        for _ in range(repeat):
            active = cluster.wait_primary(30)
            run(active, "switchover")
            cluster.wait_primary(30, other_than=active)
            wait_healthy(cluster)
    assert set(results) == {200}
    return f"{len(results)} tokens during {repeat} handovers, none failed"


@steps
@pytest.mark.long
def test_slow_hashes_delay_nobody_else(cluster):
    """A check of this hash takes seconds. The issuer must also stop cleanly while requests wait for it."""

    def guess(number):
        client = cluster.user("slow", f"guess{number}")
        client.machine = other
        with contextlib.suppress(*CONNECTION_ERRORS):
            return client.ask(address=node.address).status

    node = cluster.primary()
    other = next(other for other in cluster.nodes if other is not node)
    edit(node, USERS, "", "slow:$2b$15$hdK.BA1ZLbXPjtOrfX0EJ.TC8uTiXwDOboXH2N5mW1vNx8c6G2PWG\n")
    change(node, "apply")
    add_user(node, "carol", "--role", "pull")
    before = transitions(cluster)
    with ThreadPoolExecutor(20) as pool:
        guesses = [pool.submit(guess, number) for number in range(20)]
        wait_for("a worker", lambda: len(node.pids(ISSUER)) > 1, 60)
        carol, started_at = cluster.user("carol"), time.monotonic()
        assert carol.ask().status == 200
        seconds = time.monotonic() - started_at
        assert sum(guess.done() for guess in guesses) < 10
        assert transitions(cluster) == before
        node.kill(ISSUER, signal.SIGTERM)
    wait_for("the exit", lambda: re.search(f"program={ISSUER} pid=\\d+ status=0", node.log_text()), 60)
    wait_healthy(cluster)
    return f"a first login took {seconds * 1000:.0f} ms beside 20 guesses of cost 15"


@steps
@pytest.mark.long
def test_occupied_port_rolls_back(cluster):
    squatter = "import socket, time; s = socket.create_server(('', 5009)); time.sleep(600)"
    processes = [node.spawn("/usr/bin/python3", "-c", squatter) for node in cluster.nodes]
    node = cluster.nodes[0]
    wait_for("the port", lambda: all(":5009" in node.run("ss", "-ltn").stdout for node in cluster.nodes), 30)
    assert "in use" in run(node, "user", "enable-roles", "--port", "5009", status=1)
    edit(node, registry.PATH, ":5002", ":5009")
    assert "rolled back" in run(node, "apply", status=1)
    for process in processes:
        process.stop()
    wait_for("logins", cluster.serves, 60)
    wait_healthy(cluster)


def push_slowly(cluster, seconds):
    def body():
        for _ in range(seconds * 2):
            yield b"x" * 1000
            time.sleep(0.5)

    client = cluster.user("alice")
    first = {"Authorization": "Bearer " + client.token("repository:slow:pull,push")}
    assert client.push_blob("slow", b"x" * 2000 * seconds, body()) == 201
    assert client.issued_count > 1
    return client.send("GET", client.url + "/v2/", first).status


@steps
def test_push_outlives_its_token(cluster):
    push_slowly(cluster, 3)


@steps
@pytest.mark.long
def test_new_certificate_fails_no_login(cluster):
    def ask(client):
        with contextlib.closing(client.connect(client.realm)) as connection:
            return client.ask().status, connection.sock.getpeercert()["serialNumber"]

    with load(cluster, ask) as results:
        change(cluster.nodes[0], "certificate", "renew")
    assert [status for status, _ in set(results)] == [200, 200]
    return f"{len(results)} tokens with two certificates, none failed"


@steps
@pytest.mark.long
def test_unusable_changes_are_refused(cluster):
    node = cluster.nodes[0]
    for path, old, new, message in (
        (SIGNING_KEY, "PRIVATE", "OTHER", "signingkey"),
        (registry.PATH, "https://", "http://", "https"),
        (registry.PATH, ":5002", ":5000", "port"),
        (USERS, "regha-probe:", "nobody:", "rolled back"),
    ):
        edit(node, path, old, new)
        assert message in run(node, "apply", status=1)
        run(node, "apply", "--discard")
        wait_for("logins", cluster.serves, 30)
    wait_healthy(cluster)


@steps
@pytest.mark.long
def test_repeated_change_is_rolled_back_again(cluster):
    node = cluster.nodes[0]
    for _ in range(3):
        edit(node, USERS, "regha-probe:", "nobody:")
        assert "rolled back" in run(node, "apply", status=1)
        run(node, "apply", "--discard")
        wait_for("logins", cluster.serves, 30)
        wait_healthy(cluster)


@steps
@pytest.mark.long
def test_node_with_a_hung_issuer_gives_up_the_vip(cluster):
    node = cluster.primary()
    stopped_ns, pid = node.kill(ISSUER, signal.SIGSTOP)
    try:
        cluster.wait_primary(60, other_than=node)
        cluster.wait_serving(60)
        return f"clients log in again after {(time.monotonic_ns() - stopped_ns) / 1e9:.1f} s"
    finally:
        os.kill(pid, signal.SIGKILL)
        wait_healthy(cluster)


@pytest.mark.long
@pytest.mark.default_repeat(600)
@pytest.mark.cluster(make=OneNode)
def test_long_push_outlives_its_token(cluster, repeat):
    assert push_slowly(cluster, max(repeat, 65)) == 401
    return f"a push of {max(repeat, 65)} s succeeded, and its first token is refused"
