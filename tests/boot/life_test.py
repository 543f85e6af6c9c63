# SPDX-License-Identifier: GPL-2.0-or-later
"""The manual's procedures take the production cluster through its life, while a client uses port 443.

After each step, all nodes must give the same answers and have every acknowledged push.
"""

import collections
import contextlib
import functools
import re
import ssl
import time

import pytest

from boot.operate import CLUSTER_KEY, REGHA_CONF, blocks, differing_files, inline
from boot.procedure_cluster import ProcedureCluster
from boot.production import BACKUP_DIRECTORY, COMMANDS, DENIED_ADDRESS, INSTALL, NEW_NAME, WEB_FILES
from boot.push_ledger import Ledger
from boot.recommended import ADDRESSES, COMMAND_TIMEOUT_S, FIRST_NODES, find_join_line
from boot.storage_steps import health
from boot.system.monitors import DAEMONS
from oci import make_image
from registry_client import StatusError
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.steps, pytest.mark.usefixtures("ends_with_docker")]

OTHER_VIP = "10.0.0.101"
NOTICE_LIMIT_S = 300
# After n4's join, a server can have rows to offload in 64 partitions. While n3 is lost, each one takes a minute.
REPLACEMENT_LIMIT_S = 75 * 60
FEATURE_ISSUE = re.compile(r"\[(requirement-unmet|renewal-failed|restart-needed|proxy-[\w-]+)\]")
UNITS = (*DAEMONS, "regha-registry@*", "regha-proxy", "garage")
# The node, the command that removes a requirement there, and the text with which health names it
REMOVALS = (
    ("n2", "dpkg --remove certbot", "certbot is missing"),
    ("n2", "systemctl disable regha-proxy", "regha-proxy.service"),
    ("n2", "ufw delete allow 80/tcp", "ufw allow 80/tcp"),
    ("n3", f"mount --bind {BACKUP_DIRECTORY} /mnt; umount {BACKUP_DIRECTORY}", BACKUP_DIRECTORY),
    ("n3", "mv /etc/garage.toml .", "/etc/garage.toml"),
    ("n3", "systemctl start nginx", "port 80"),
)
MANUAL_REPAIR = f"mount --bind /mnt {BACKUP_DIRECTORY}; umount /mnt; mv garage.toml /etc; systemctl stop nginx"


@pytest.fixture(scope="module")
def cluster(open_cluster, package):
    with open_cluster(ProcedureCluster, regha=package) as cluster:
        yield cluster.create(uses_certbot=True)


@pytest.fixture(scope="module")
def ledger(cluster):
    return Ledger(cluster)


def follow(heading, node):
    return node.type("".join(blocks(heading, "sh")))


def read_certificate(node):
    return ssl.PEM_cert_to_DER_cert("".join(node.read("/etc/docker/registry/tls.crt").partition(ssl.PEM_FOOTER)[:2]))


def check_answers(cluster, client):
    response, name = client.send("GET", "/v2/"), client.host.partition(":")[0]
    assert client.certificate() == read_certificate(cluster.members[0])
    assert f'realm="https://{name}/auth/token"' in response.headers["WWW-Authenticate"]
    assert response.headers["X-Robots-Tag"] == "noindex"
    with pytest.raises(TimeoutError):
        client.using(source=DENIED_ADDRESS, timeout_s=2).send("GET", "/v2/")
    assert not [path for path, text in WEB_FILES.items() if client.send("GET", f"/{path}").body != text.encode()]
    with pytest.raises(StatusError, match="status 401"):
        client.using(login=cluster.ci_login).push("other/app", "v1", make_image("refused"))


def check_cluster(cluster, ledger):
    cluster.wait_healthy()
    for node in cluster.members:
        wait_for(f"all features on {node.node_name}", lambda node=node: not FEATURE_ISSUE.search(health(node)), 180, 1)
    assert not differing_files(cluster)
    clients = [cluster.client, *(cluster.client.using(address=node.address) for node in cluster.members)]
    for client in clients:
        check_answers(cluster, client)
    ledger.check(clients)


@contextlib.contextmanager
def step(cluster, ledger):
    with ledger.load():
        yield
        cluster.wait_healthy()
    check_cluster(cluster, ledger)


def join(cluster, name, heading, seconds=COMMAND_TIMEOUT_S):
    (node,), first = cluster.provision(name), cluster.members[0]
    # The ARP cache can still have the MAC address of a replaced machine.
    wait_for("ssh", lambda: first.status("ssh", "-o", "ConnectTimeout=3", node.address, "true") == 0, 120, 1)
    line = find_join_line(follow(heading, first))
    first.type(f"/usr/lib/regha/join-nodes {node.address} <<<'{line}'", seconds=seconds)
    cluster.members.append(node)
    assert list(node.metadata_disk.path.rglob("data.mdb"))


def renew_on(node):
    former = read_certificate(node)
    node.type("reghactl certificate renew")
    assert read_certificate(node) != former


def prepare_recovery(cluster, node):
    node.write("/root/recovery.key", cluster.recovery_key, 0o600)
    node.type(INSTALL)


def test_at_most_twelve_commands_make_the_cluster(cluster, ledger):
    assert len(COMMANDS) <= 12
    assert not [command for command in COMMANDS if re.search("[;&|]", re.sub("'.*?'", "", command))]
    turn_on, renew, rehearse = blocks("Renew with certbot", "sh")
    assert {turn_on.strip(), renew.strip(), blocks("Serve a web interface", "sh")[1].strip()} <= set(COMMANDS)
    with step(cluster, ledger):
        cluster.active().type(rehearse)
    return f"{len(COMMANDS)} commands"


def test_add_a_node(cluster, ledger):
    with step(cluster, ledger):
        join(cluster, "n4", "Add a node")


def test_replace_a_node(cluster, ledger):
    """The load begins once the loss is noticed, because it breaks the node's connections."""
    cluster.destroy("n3")
    for node in cluster.members:
        wait_for("the loss", lambda node=node: re.search(r"n3 .*unreachable", node.shell("reghactl show cluster")))
    with step(cluster, ledger):
        join(cluster, "n3", "Replace a node", REPLACEMENT_LIMIT_S)
        cluster.members[0].type(inline("Replace a node", "reghactl wait"))


def test_renew_on_each_node(cluster, ledger):
    with step(cluster, ledger):
        for node in cluster.members:
            if cluster.active() is not node:
                node.type(f"reghactl switchover to {node.node_name}")
            renew_on(node)


def test_remove_a_node(cluster, ledger):
    with step(cluster, ledger):
        follow("Remove a node", cluster.members[0])
        cluster.nodes["n4"].type(inline("Remove a node", "systemctl") + " garage")
        cluster.destroy("n4")
    for node in cluster.members:
        wait_for("a closed firewall", lambda node=node: ADDRESSES["n4"] not in node.read("/etc/ufw/user.rules"), 300, 1)


def test_rotate_the_keys(cluster, ledger):
    node = cluster.nodes["n2"]
    former = node.read(CLUSTER_KEY)
    with step(cluster, ledger):
        follow("Replace all internal secrets", node)
    assert node.read(CLUSTER_KEY) != former


def test_update_the_system(cluster, ledger):
    def list_processes():
        command = ("systemctl", "show", "--value", "--property=MainPID", *UNITS)
        return {(node, pid) for node in cluster.members for pid in node.run(*command).split() if pid != "0"}

    def update(node):
        output = node.shell("DEBIAN_FRONTEND=noninteractive apt-get install --reinstall libc6")
        assert "reghad.service" in output.partition("being deferred")[2], output
        wait_for("the note", lambda: "[restart-needed]" in health(node), NOTICE_LIMIT_S, 1)

    unit_count = (len(UNITS) + 1) * len(cluster.members)  # The cache is a second registry.
    wait_for("one process per unit", lambda: len(list_processes()) == unit_count, 120, 1)
    former = list_processes()
    with step(cluster, ledger):
        cluster.on_all(update)
        assert list_processes() == former
        follow("Update the system", cluster.nodes["n2"])
    assert not list_processes() & former


def test_change_the_name(cluster, ledger):
    with step(cluster, ledger):
        follow("Change the name with certbot", cluster.active())
        cluster.client = cluster.client.using(host=f"{NEW_NAME}:443")


def count_reported_removals(node, name):
    """Returns how many of the removals on `name` the health of `node` names, and how many it only counts."""
    text = health(node)
    causes = [cause for other, _, cause in REMOVALS if other == name and re.search(rf"node {name}: .*{cause}", text)]
    further = re.search(rf"node {name}: further unmet requirements: (\d+)", text)
    return len(causes), int(further[1]) if further else 0


def test_health_names_each_removed_requirement(cluster, ledger):
    """The heartbeat of a degraded node has no room for all texts, so the other nodes count the rest."""

    def is_reported(name, count):
        named, counted = count_reported_removals(cluster.nodes["n1"], name)
        is_named_locally = count_reported_removals(cluster.nodes[name], name) == (count, 0)
        return is_named_locally and named + counted == count and named > counted

    with step(cluster, ledger):
        start = time.monotonic()
        for name, command, _ in REMOVALS:
            cluster.nodes[name].shell(command)
        for name, count in collections.Counter(name for name, _, _ in REMOVALS).items():
            wait_for(f"the {count} gaps of {name}", functools.partial(is_reported, name, count), NOTICE_LIMIT_S, 1)
        seconds = time.monotonic() - start
        cluster.nodes["n3"].shell(MANUAL_REPAIR)
        cluster.nodes["n1"].type("reghactl setup --open-firewall")
    return f"{len(REMOVALS)} requirements in {seconds:.0f} s"


def test_drill(cluster, ledger):
    set_up, restore, end = blocks("Run a drill", "sh")
    (spare,) = cluster.provision("n4")
    prepare_recovery(cluster, spare)
    cluster.members[0].type("reghactl backup")
    saved = list(ledger.digests)
    with step(cluster, ledger):
        spare.type(f"{set_up.strip()} --open-firewall\n{restore}")
        ledger.check([cluster.client.using(host=f"{NEW_NAME}:5000", address=OTHER_VIP)], saved)
        spare.type(end)
    cluster.destroy("n4")


def test_rebuild_on_new_machines(cluster, ledger):
    set_up, restore, take_over = blocks("Restore a lost cluster", "sh")
    cluster.members[0].type("reghactl backup")
    cluster.destroy(*FIRST_NODES)
    first, *others = cluster.members = cluster.provision(*FIRST_NODES)
    cluster.on_all(lambda node: prepare_recovery(cluster, node))
    line = find_join_line(first.type(f"{set_up.strip()} --open-firewall <recovery.key"))
    for node in others:
        node.type(line)
    first.type(restore + take_over)
    assert "keep_last = 10" in first.read(REGHA_CONF)
    with step(cluster, ledger):
        renew_on(cluster.active())


def test_promote_a_second_site(cluster, ledger):
    """The second site is one machine, and has no feature but port 443 before its promotion."""
    (second,) = cluster.provision("n4")
    prepare_recovery(cluster, second)
    options = f"--nodes {second.address} --vip {OTHER_VIP} --vrid 52 --directory /srv/images"
    with ledger.load():
        second.type(f"reghactl setup --recommended --yes --node-proxy --open-firewall {options}")
        follow("Run a second site", second)
    cluster.members[0].type("reghactl backup")
    cluster.destroy(*FIRST_NODES)
    cluster.members, cluster.has_cache = [second], False
    second.type(inline("Promote the second site", "reghactl backup"))
    assert "retention" in follow("Promote the second site", second), "a setting is neither taken nor listed"
    cluster.point_names_to(OTHER_VIP)
    with step(cluster, ledger):
        second.type(inline("Promote the second site", "reghactl setup"))
        renew_on(second)
    return f"{len(ledger.digests)} pushes kept, and none of {ledger.transfer_count} transfers failed"
