# SPDX-License-Identifier: GPL-2.0-or-later
"""Membership by command: joining with a token, and adding, removing and replacing nodes under load.

MinIO runs on all four machines throughout.
"""
import contextlib
import json
import re
import signal
import time

import pytest

import minio
import registry
from cluster import CLUSTER_KEY, Cluster
from lab import VIP
from load import Load
from scenario import require
from waiting import LabError, wait_for

CONF, KEY = "/etc/regha/regha.conf", "/etc/regha/cluster.key"
COMMAND_TIMEOUT_S = 240
ENDS_CONNECTIONS = re.compile("no node owns|left load balancing|to=stopping|old one drains|registry exited|panic|fatal error")


class Members(Cluster):
    router_name = "vr51"  # The default for the virtual router that setup writes.

    def restore(self):
        """Each part starts from the result of the one before, so nothing can be restored."""


pytestmark = pytest.mark.cluster(make=Members, start=False)


def ctl(node, *words, **options):
    return node.run("reghactl", *words, seconds=COMMAND_TIMEOUT_S, **options)


def refuses(node, message, *words, **options):
    done = ctl(node, *words, check=False, **options)
    require(done.returncode != 0 and message in done.stderr, f"{' '.join(words)}: {done.returncode}: {done.stderr}")


def read(node, path):
    return (node.etc / path.removeprefix("/etc/")).read_text()


def token_of(done):
    found = re.search(r"reghactl setup --join - <<<(\S+)", done.stdout)
    require(found, f"no line to paste: {done.stdout}")
    return found.group(1)


def erase(node):
    """Makes the node a machine on which regha was just installed."""
    if node.init is not None:
        node.stop(60)
    node.run("sh", "-c", "rm -rf /etc/regha/* /etc/docker/registry/* /var/lib/regha /run/regha")


def join(cluster, node, token):
    ctl(node, "setup", "--join", "-", text_in=token + "\n")
    if node.init is None:
        cluster.start([node])


def problems(members):
    found = []
    for node in members:
        done = ctl(node, "nagios", check=False)
        if done.returncode != 0:
            found.append(f"{node.name}: {done.stdout}{done.stderr}")
        elif [row["name"] for row in node.ctl_json("show", "nodes")] != [each.name for each in members]:
            found.append(f"{node.name} has another node list")
        elif not all(row["reachable"] for row in node.ctl_json("show", "nodes")):
            # Health ignores unreachable peers for 10 s after a start, but a change of the node list needs them.
            found.append(f"{node.name} does not reach all nodes")
    return found + [f"{path} differs" for path in (CONF, KEY, registry.PATH)
                    if len({read(node, path) for node in members}) > 1]


def wait_healthy(cluster, members):
    with contextlib.suppress(LabError):
        wait_for("health", lambda: not problems(members), 60, every=0.3)
        cluster.wait_primary()
        return
    raise LabError(f"not healthy: {problems(members)}")


def require_none_was_outdated(members):
    """An outdated node stops its registry, which only occasionally cuts a request."""
    outdated = [node.name for node in members if 'from=healthy to="this node is outdated' in node.log_text()]
    require(not outdated, f"{outdated} stopped serving during the change")


def can_commit(cluster, node, members):
    """A change made on `node` reaches all members."""
    mark = f"# edited on {node.name} at {time.monotonic_ns()}\n"
    node.write(CONF, read(node, CONF) + mark)
    ctl(node, "apply")
    wait_healthy(cluster, members)
    require(all(mark in read(each, CONF) for each in members), "the change is missing")


def find_ended_connections(cluster):
    """The last log lines that can explain a client's failure. The report's tails of the logs often begin too late."""
    return [f"{node.name}: {line[:160]}" for node in cluster.nodes
            for line in list(filter(ENDS_CONNECTIONS.search, node.log_text().splitlines()))[-2:]]


@contextlib.contextmanager
def under_load(cluster):
    """Pulls and pushes without retries, none of which may fail."""
    pulled, pushed = cluster.make_images({f"{name}{time.monotonic_ns()}": [200_000] for name in ("pulled", "pushed")})
    cluster.push(pulled)
    load = Load(cluster, pulled, [pushed], pullers=1, readers=1)
    try:
        load.wait_flowing()
        yield load
        load.wait_flowing()
    finally:
        load.stop()
    require(not load.failed and set(load.results()) <= {"ok", "idle"},
            f"clients failed: {load.failed} {load.results()} {find_ended_connections(cluster)}")


def figures(load, started):
    return (f"{time.monotonic() - started:.0f} s; {load.pulls} pulls, {load.pushes} pushes and "
            f"{load.results()['ok']} reads without a failure")


def set_up_first_node(cluster, *options):
    """Starts a new cluster of n1, n2 and n3 on n1, and returns the token."""
    n1 = cluster.nodes[0]
    for node in cluster.nodes:
        erase(node)
    done = ctl(n1, "setup", "--yes", *options, "--address", VIP, "--bucket", minio.BUCKET,
               "--nodes", " ".join(node.address for node in cluster.nodes[:3]), "--access-key", minio.USER,
               environment={"REGHA_SECRET_KEY": minio.PASSWORD})
    cluster.start([n1])
    n1.ctl("show", "info")
    return token_of(done)


@pytest.mark.steps
def test_first_setup(cluster):
    """n3 joins before n2, whose token comes from n3 while the cluster has no majority of voters."""
    n1, n2, n3, n4 = cluster.nodes
    token = set_up_first_node(cluster, "--open", "--no-tls")
    refuses(n4, f"not for this host's address {n4.address}", "setup", "--join", "-", text_in=token)
    refuses(n3, "mistyped", "setup", "--join", "-", text_in=token[:-1])
    refuses(n3, "standard input", "setup", "--join", token)
    require(not list((n3.etc / "regha").iterdir()) + list((n4.etc / "regha").iterdir()), "a refused join wrote files")
    join(cluster, n3, token)
    n3.ctl("show", "info")
    again = json.loads(ctl(n3, "-j", "node", "add", "n2", n2.address).stdout)
    require(again["changed"] is False, f"a token for a listed node is a change: {again}")
    join(cluster, n2, again["token"])
    wait_healthy(cluster, [n1, n2, n3])
    require(not any(token in node.log_text() for node in cluster.nodes), "the token is in a log")
    return f"a token has {len(token)} characters"


@pytest.mark.steps
def test_add(cluster):
    n1, n2, n3, n4 = cluster.nodes
    before = read(n1, CONF)
    refuses(n2, "is the address of node n3", "node", "add", "n4", n3.address)
    refuses(n2, "node replace", "node", "add", "n3", n4.address)
    refuses(n2, "letters, digits", "node", "add", 'n"4', n4.address)
    dry_run = json.loads(ctl(n2, "-j", "node", "add", "n4", n4.address, "--dry-run").stdout)
    require(dry_run == {"changed": True} and read(n2, CONF) == before, f"--dry-run: {dry_run}")
    with under_load(cluster) as load:
        started = time.monotonic()
        join(cluster, n4, token_of(ctl(n2, "node", "add", "n4", n4.address)))
        wait_healthy(cluster, cluster.nodes)
        require_none_was_outdated(cluster.nodes)
        return figures(load, started)


@pytest.mark.steps
def test_remove_active(cluster):
    n1, n2, n3, n4 = cluster.nodes
    cluster.move_to(n4)
    old_key = read(n4, KEY)
    refuses(n4, "is this node", "node", "remove", "n4")
    with under_load(cluster) as load:
        started = time.monotonic()
        ctl(n1, "node", "remove", "n4")
        wait_healthy(cluster, [n1, n2, n3])
        result = figures(load, started)
    require_none_was_outdated([n1, n2, n3])
    require(not n4.holds_vip() and not n4.registry_pid(), "the removed node still serves")
    require(read(n1, KEY) != old_key, "the cluster key was not rotated")
    found = n4.run("grep", "-rlF", read(n1, KEY).strip(), "/etc/regha", "/var/lib/regha", check=False).stdout
    require(not found, f"the removed node has the new key in {found}")
    require(json.loads(ctl(n2, "-j", "node", "remove", "n4").stdout)["changed"] is False, "removed twice")
    return result


@pytest.mark.long
@pytest.mark.steps
def test_readmit(cluster):
    """The removed node still runs, drained and with the old keys."""
    n1, _, _, n4 = cluster.nodes
    join(cluster, n4, token_of(ctl(n1, "node", "add", "n4", n4.address)))
    wait_healthy(cluster, cluster.nodes)
    cluster.move_to(n4)
    cluster.move_to(n1)
    erase(n4)
    output = ctl(n1, "node", "remove", "n4").stdout
    require("Do not start regha there" in output, f"no warning about the unreachable node: {output}")
    wait_healthy(cluster, cluster.nodes[:3])


@pytest.mark.long
@pytest.mark.steps
def test_replace(cluster):
    """First at the same address, then at the address of the fourth machine."""
    n1, n2, n3, n4 = cluster.nodes
    erase(n4)
    erase(n3)
    with under_load(cluster) as load:
        started = time.monotonic()
        join(cluster, n3, token_of(ctl(n1, "node", "replace", "n3")))
        wait_healthy(cluster, [n1, n2, n3])
        result = figures(load, started)
    can_commit(cluster, n3, [n1, n2, n3])
    erase(n3)
    n4.name = "n3"
    try:
        with under_load(cluster):
            join(cluster, n4, token_of(ctl(n2, "node", "replace", "n3", n4.address)))
            wait_healthy(cluster, [n1, n2, n4])
        can_commit(cluster, n4, [n1, n2, n4])
    finally:
        n4.name = "n4"
    return result


@pytest.mark.long
@pytest.mark.steps
def test_lost_majority(cluster):
    n1, n2, n3, n4 = cluster.nodes
    for node in (n2, n3, n4):
        erase(node)
    wait_for("n1 to be alone", lambda: sum(row["reachable"] for row in n1.ctl_json("show", "nodes")) == 1, 30)
    refuses(n1, "no majority", "node", "remove", "n2", "n3")
    with under_load(cluster) as load:
        started = time.monotonic()
        ctl(n1, "node", "remove", "n2", "n3", "--force")
        wait_healthy(cluster, [n1])
        for count, node in enumerate((n2, n3), 2):
            join(cluster, node, token_of(ctl(n1, "node", "add", node.name, node.address)))
            wait_healthy(cluster, cluster.nodes[:count])
        result = figures(load, started)
    can_commit(cluster, n3, [n1, n2, n3])
    return result


@pytest.mark.long
@pytest.mark.cluster(make=Members, start=False, group="other clusters")
def test_opt_in(cluster):
    """A hand-written configuration on four nodes, of which each keeps serving."""
    n1, n2, n3, n4 = cluster.nodes
    for node in cluster.nodes:
        erase(node)
    cluster.configure(registry_extra='mode = "active-active"; ')
    cluster.start_and_wait()
    wait_healthy(cluster, cluster.nodes)
    refuses(n1, "--shared-config", "node", "remove", "n4")
    with under_load(cluster) as load:
        started = time.monotonic()
        token = token_of(ctl(n2, "setup", "--yes", "--shared-config"))
        for node in (n4, n1, n3):
            require(not (node.etc / "regha/shared").exists(), f"{node.name} opted in without its root")
            join(cluster, node, token)
        wait_healthy(cluster, cluster.nodes)
        result = figures(load, started)
        can_commit(cluster, n3, cluster.nodes)
        edited = read(n1, CONF)
        join(cluster, n1, token)
    require(read(n1, CONF) == edited, "pasting the line again undid a later change")
    require(read(n1, KEY).strip() == CLUSTER_KEY, "opting in changed the cluster key")
    return result


@pytest.mark.long
@pytest.mark.cluster(make=Members, start=False, group="other clusters")
def test_interrupted_removal(cluster):
    """The command dies after n4 has left. The others complete the removal, and n4 rejoins as the guide describes."""
    n1, n2, _, n4 = cluster.nodes
    command = n1.spawn("reghactl", "node", "remove", "n4")
    wait_for("n4 to leave", lambda: '"n4"' not in read(n4, CONF), 60, every=0.005)
    command.send(signal.SIGKILL)
    wait_for("the removal", lambda: '"n4"' not in read(n2, CONF) and
             ctl(n2, "apply", "--dry-run", check=False).returncode == 0, 120, every=0.5)
    require('"n4"' not in read(n2, CONF), "the removal was rolled back")
    join(cluster, n4, token_of(ctl(n2, "node", "add", "n4", n4.address)))
    n2.ctl("wait", "30s", "heard", "n4", seconds=40)
    ctl(n2, "key", "rotate")  # The removal has left it unfinished.
    wait_healthy(cluster, cluster.nodes)
    can_commit(cluster, n4, cluster.nodes)


@pytest.mark.long
@pytest.mark.cluster(make=Members, start=False, group="other clusters")
def test_two_survivors(cluster):
    """Two of four nodes are no majority."""
    n1, n2, n3, n4 = cluster.nodes
    for node in (n3, n4):
        erase(node)
    wait_for("two nodes", lambda: sum(row["reachable"] for row in n1.ctl_json("show", "nodes")) == 2, 30)
    with under_load(cluster) as load:
        started = time.monotonic()
        for node in (n1, n2):
            ctl(node, "node", "remove", "n3", "n4", "--force")
        wait_healthy(cluster, [n1, n2])
        result = figures(load, started)
    require(read(n1, KEY).strip() != CLUSTER_KEY, "the cluster key was not rotated")
    can_commit(cluster, n1, [n1, n2])
    return result


@pytest.mark.long
@pytest.mark.cluster(make=Members, start=False, group="other clusters")
def test_never_joins(cluster):
    """With TLS and a login. Then n2 is lost, and is replaced although n1 alone is no majority."""
    n1, n2, n3, n4 = cluster.nodes
    token = set_up_first_node(cluster, "--no-roles", "--login", "alice")
    join(cluster, n2, token)
    n1.ctl("wait", "30s", "heard", "n2", seconds=40)
    refuses(n1, "n3 is not reachable", "node", "add", "n4", n4.address)
    refuses(n1, "must have joined", "node", "remove", "n3")
    for node in (n1, n2):
        ctl(node, "node", "remove", "n3", "--force")
    wait_healthy(cluster, [n1, n2])
    refuses(n3, "no longer valid", "setup", "--join", "-", text_in=token)
    erase(n2)
    join(cluster, n2, token_of(ctl(n1, "node", "replace", "n2")))
    wait_healthy(cluster, [n1, n2])
    ctl(n2, "user", "add", "bob")
    wait_for("bob on n1", lambda: "bob" in ctl(n1, "user", "list").stdout.split(), 30, every=0.2)
