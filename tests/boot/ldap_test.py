# SPDX-License-Identifier: GPL-2.0-or-later
"""The recipe of regha-security(7) gives the recommended cluster its logins from OpenLDAP, through docker_auth.

The tests run in order. They need the server of docker_auth 1.14.0 in PATH, under the name docker_auth.
"""

import json
import re
import shutil
import time

import pytest

import guide
from boot import ldap_server
from boot.client_machine import DockerMachine
from boot.nspawn_machine import root_with
from boot.operate import CONFIG_YML, REGHA_CONF, blocks
from boot.recommended import VIP
from boot.run import say
from waiting import wait_for

PAGE, HEADING = guide.PAGE.with_name("regha-security.7.md"), "EXTERNAL TOKEN SERVER"
PROGRAM = shutil.which("docker_auth")
REGISTRY, DOCKER_ADDRESS = f"{VIP}:5000", "10.0.0.202"
PASSWORDS = {name: f"password-of-{name}" for name in ("alice", "bob", "carol", "dave", "regha-probe")}
GROUPS = {"registry-push": ("alice", "carol"), "registry-pull": ("bob",)}
OUTAGE_CODES = {"registry-vip-pulls-failing", "public-url-failing"}
PULL, PUSH = (f"docker {verb} $REGISTRY/docker/app:first" for verb in ("pull", "push"))

pytestmark = [pytest.mark.long, pytest.mark.steps, pytest.mark.skipif(not PROGRAM, reason="needs docker_auth")]


def turn_on_firewall(cluster):
    """ufw admits everything until setup has added its rules."""
    cluster.on_all(lambda node: node.shell("ufw default allow; ufw --force enable; systemctl enable ufw"))
    for node in cluster.members:
        node.shell("reghactl setup --yes --open-firewall; ufw default deny")


@pytest.fixture(scope="module")
def cluster(open_cluster):
    with open_cluster(root=root_with(say, *ldap_server.PACKAGES, "ufw")) as cluster:
        turn_on_firewall(cluster.create())
        yield cluster


@pytest.fixture(scope="module")
def ldap(cluster):
    server = ldap_server.LdapServer(cluster.root, cluster.lan)
    cluster.callback(server.close)
    server.create(PASSWORDS, GROUPS)
    for node in cluster.members:
        node.write("/etc/hosts", node.read("/etc/hosts") + f"{ldap_server.ADDRESS} {ldap_server.NAME}\n")
    return server


@pytest.fixture(scope="module")
def docker(cluster):
    machine = cluster.enter_context(DockerMachine()).start(cluster.lan, DOCKER_ADDRESS)
    machine.environment["REGISTRY"] = REGISTRY
    machine.write(f"/etc/docker/certs.d/{REGISTRY}/ca.crt", cluster.members[0].read("/etc/regha/ca.crt"))
    machine.start_docker()
    return machine


def try_login(docker, user, password=None):
    return docker.try_shell(f"docker login -u {user} --password-stdin $REGISTRY", password or PASSWORDS[user])


def log_in(docker, user):
    status, output = try_login(docker, user)
    assert status == 0, output


def assert_fails(result, pattern):
    status, output = result
    assert status != 0, output
    assert re.search(pattern, output), output


def read_codes(node):
    """With the notes, which include a probe that cannot log in."""
    return {issue["code"] for issue in json.loads(node.output("reghactl", "-j", "show", "health")[1])}


def wait_for_no_issue(cluster):
    cluster.wait_healthy()
    for node in cluster.members:
        wait_for(f"no note on {node.node_name}", lambda node=node: read_codes(node) <= {"backup-missing"}, 120, 1)


def test_recipe_leaves_a_healthy_cluster(cluster, ldap):
    replicate_files, start_server, apply_and_check = blocks(HEADING, "sh", PAGE)
    (probes,), (auth,) = blocks(HEADING, "text", PAGE), blocks(HEADING, "yaml", PAGE)
    first = cluster.members[0]
    first.write("/root/ldap-ca.crt", ldap.ca)
    first.shell(f"editor() {{ :; }}\n{replicate_files}")  # The example already names the test's server.
    for node in cluster.members:
        shutil.copy(PROGRAM, node.path("/usr/local/bin/docker_auth"))
        node.shell(start_server)
    first.write("/etc/regha/credentials/ldap", f"regha-probe:{PASSWORDS['regha-probe']}\n", 0o600)
    first.path(REGHA_CONF).write_text(first.read(REGHA_CONF) + probes)
    first.path(CONFIG_YML).write_text(re.sub(r"(?m)^auth:\n( .*\n)+", auth, first.read(CONFIG_YML)))
    assert "Pulls work" in first.shell(apply_and_check)
    wait_for_no_issue(cluster)
    assert int(first.run("ps", "-o", "uid=", first.pid("docker_auth"))) != 0
    assert_fails(first.try_shell("reghactl user add erin"), "manage its users on that server")


def test_groups_decide_the_rights(docker):
    log_in(docker, "alice")
    image_id = docker.push_new("first")
    log_in(docker, "bob")
    assert docker.pull("first") == image_id, "wrong image"
    assert_fails(docker.try_shell(PUSH), "denied")
    for user in ("dave", "regha-probe"):
        log_in(docker, user)
        assert_fails(docker.try_shell(PULL), "denied")


def test_wrong_password_and_removed_user_are_refused(cluster, ldap, docker):
    assert_fails(try_login(docker, "alice", "wrong"), "unauthorized")
    log_in(docker, "carol")
    docker.shell(PULL)
    ldap.remove_user("carol")
    assert_fails(docker.try_shell(PULL), "unauthorized")
    assert_fails(try_login(docker, "carol"), "unauthorized")
    for node in cluster.members:
        assert read_codes(node) <= {"backup-missing"}
        assert "password-of-" not in node.run("journalctl")


def test_logins_survive_a_power_failure(cluster, docker):
    active = cluster.active()
    active.cut_power()
    wait_for("a login", lambda: try_login(docker, "alice")[0] == 0, 60)
    docker.check()
    active.power_on()
    wait_for_no_issue(cluster)
    cluster.active().shell(f"reghactl switchover to {active.node_name}")
    log_in(docker, "alice")
    docker.check()


@pytest.mark.parametrize("signal", ["KILL", "STOP"])
def test_ldap_outage_is_reported_and_moves_no_vip(cluster, ldap, docker, signal):
    error = {"KILL": "status: 500", "STOP": "Timeout"}[signal]
    docker.pull("first")
    active, start = cluster.active(), time.monotonic()
    ldap.run("systemctl", "kill", "--signal", signal, "slapd")
    for node in cluster.members:
        wait_for("the health issues", lambda node=node: read_codes(node) >= OUTAGE_CODES, 120, 1)
    report_s = time.monotonic() - start
    assert_fails(try_login(docker, "alice"), error)
    assert_fails(docker.try_shell(PULL), error)
    if signal == "KILL":  # docker would repeat the timeouts for minutes.
        assert_fails(docker.try_shell(PUSH), error)
    ldap.status("systemctl", "kill", "--signal", "CONT", "slapd")
    ldap.run("systemctl", "restart", "slapd")
    wait_for_no_issue(cluster)
    docker.check()
    outage_s = time.monotonic() - start
    (router,) = active.show_json("routers")
    assert (router["state"], router["state_seconds"] > outage_s) == ("active", True)
    return f"all nodes reported both codes after {report_s:.0f} s"


def test_switchover_helps_if_only_the_active_node_lacks_ldap(cluster, docker):
    active = cluster.active()
    active.shell("ufw reject out 636/tcp")
    wait_for("the health issues", lambda: read_codes(active) >= OUTAGE_CODES, 120, 1)
    assert_fails(try_login(docker, "alice"), "status: 500")
    assert cluster.active() is active
    active.shell("reghactl switchover")
    log_in(docker, "alice")
    docker.check()
