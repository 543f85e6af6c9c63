# SPDX-License-Identifier: GPL-2.0-or-later
"""The procedures of regha-operate(7) on the recommended cluster, while clients push and pull without retries.

created_store_test.py has those for the storage, outages and backups, and upgrade_test.py those for upgrades.
"""

import contextlib
import http.client
import re
import socket

import pytest

from client_machine import JOBS, ClientMachine, find_basic_programs, printed_commands
from nspawn_machine import wait_for
from operate import (
    CLUSTER_KEY,
    CONFIG_YML,
    REGHA_CONF,
    blocks,
    config_files,
    follow,
    guide,
    inline,
    issue_certificate,
    under_load,
    wait_for_registry_version,
)
from recommended import NAME, VIP
from registry_client import StatusError, make_image
from traffic import authorization, in_namespace

CI_LOGIN = ("ci", "a password of one's own")


@pytest.fixture(scope="module")
def recommended(open_cluster):
    with open_cluster() as cluster:
        yield cluster.create("--public-name", NAME)


@pytest.fixture
def cluster(recommended):
    with under_load(recommended):
        yield recommended


def connect(cluster, node, port):
    """A verified connection to one node. The certificate names no node."""
    plain = in_namespace(cluster.lan.name, socket.create_connection, (node.address, port), 60)
    connection = http.client.HTTPConnection(VIP, port)
    connection.sock = cluster.client.tls.wrap_socket(plain, server_hostname=VIP)
    return contextlib.closing(connection)


def responses(cluster, port, path, login=None):
    for node in cluster.members:
        with connect(cluster, node, port) as connection:
            connection.request("GET", path, headers=authorization(login))
            yield connection.getresponse()


def login_statuses(cluster, login):
    return {response.status for response in responses(cluster, 5002, "/token?service=regha-issuer", login)}


def served_certificates(cluster):
    certificates = set()
    for node in cluster.members:
        with connect(cluster, node, 5000) as connection:
            certificates.add(connection.sock.getpeercert(binary_form=True))
    return certificates


def test_crane_and_a_build_need_only_the_printed_commands(recommended):
    """clients_test.py has the other clients."""
    with ClientMachine(find_basic_programs()) as client:
        client.start(recommended.lan, "10.0.0.201").start_docker()
        client.paste(printed_commands(recommended.members[1]), recommended.client.login[1])
        client.run_job(f"{JOBS['crane']}; {JOBS['build']}")


def test_registry_knows_the_endpoint_of_the_created_store(recommended):
    for node in recommended.members:
        environments = node.shell("cat /proc/[0-9]*/environ 2>/dev/null | grep -az ^REGHA_CREATED_STORE= | xargs -0")
        endpoint = re.search(r"regionendpoint: \W?([\w:/.]+)", node.read(CONFIG_YML))[1]
        assert f"REGHA_CREATED_STORE={endpoint}" in environments.split()


def test_add_limit_and_remove_a_user(cluster):
    n1, n2, n3 = cluster.members
    n1.write("/root/password.txt", f"{CI_LOGIN[1]}\n", 0o600)
    follow("Add a user or change a password", n1)
    assert login_statuses(cluster, CI_LOGIN) == {200}

    n2.shell(inline("Give users roles", "reghactl user add"))
    client = cluster.client.using(login=CI_LOGIN)
    client.push("team/tool", "v1", make_image("allowed"))
    with pytest.raises(StatusError, match="status 401"):
        client.push("other/tool", "v1", make_image("refused"))

    follow("Remove a user", n3)
    assert login_statuses(cluster, CI_LOGIN) == {401}


@pytest.mark.long
def test_change_the_registry_version(cluster):
    """registry_upgrade_test.py has the packages, the refusals and the rollback."""
    follow("Return to Distribution 2.8", cluster.members[0])
    wait_for_registry_version(cluster, 2)
    assert "[registry-unmaintained]" in cluster.members[0].shell("reghactl show health")
    follow("Move to Distribution 3", cluster.members[1])
    wait_for_registry_version(cluster, 3)


@pytest.mark.long
def test_renew_the_certificate(cluster):
    before = served_certificates(cluster)
    follow("Renew the certificate", cluster.nodes["n2"])
    (after,) = served_certificates(cluster)
    assert after not in before


@pytest.mark.long
def test_replace_the_ca(cluster):
    node, before = cluster.nodes["n3"], served_certificates(cluster)
    begin, finish = guide("Replace the CA")
    node.shell(begin)
    cluster.client.tls.load_verify_locations(cadata=node.run("reghactl", "certificate", "ca"))
    cluster.nodes["n1"].shell(finish)
    assert not served_certificates(cluster) & before


@pytest.mark.long
def test_install_a_certificate_and_its_successor(cluster):
    for node in cluster.members[1:]:
        certificate = issue_certificate(cluster, node)
        follow("Install your own certificate", node)
        assert served_certificates(cluster) == {certificate}
        assert {response.status for response in responses(cluster, 5000, "/v2/")} == {401}


@pytest.mark.long
def test_change_regha_conf(cluster):
    node = cluster.nodes["n1"]
    node.shell(f"""echo 'hook_timeout = "7s";' >>{REGHA_CONF}""")
    follow("Change a configuration file", node)
    for member in cluster.members:
        assert re.search(r"hook_timeout\W+7s", member.shell("reghactl show config"))


@pytest.mark.long
def test_change_config_yml(cluster):
    node = cluster.nodes["n2"]
    node.shell(f"sed -i 's/^  headers:$/&\\n    X-Changed: [here]/' {CONFIG_YML}")
    follow("Change a configuration file", node)
    assert {response.getheader("X-Changed") for response in responses(cluster, 5000, "/v2/")} == {"here"}


@pytest.mark.long
def test_change_the_s3_keys(cluster):
    node, access_key, secret_key = cluster.nodes["n3"], "GK" + "2" * 24, "3" * 64
    old_key = re.search(r"accesskey: '(\w+)'", node.read(CONFIG_YML))[1]
    node.shell(f"garage key import --yes {access_key} {secret_key}")
    node.shell(f"garage bucket allow --read --write --owner registry --key {access_key}")
    node.write("/root/secret.txt", f"{secret_key}\n", 0o600)
    node.shell(blocks("Change the S3 keys", "sh")[0].replace("registry2", access_key))
    assert secret_key in node.read(CONFIG_YML)
    drained = re.compile(r"^regha_registry_draining_processes\S* 0$", re.M)
    for member in cluster.members:
        wait_for("the old registry to exit", lambda: drained.search(member.http_get("/metrics")[1]), 120, 0.5)
    node.shell(f"garage key delete --yes {old_key}")


@pytest.mark.long
def test_rotate_the_cluster_key(cluster):
    old_key = cluster.nodes["n1"].read(CLUSTER_KEY).strip().encode()
    follow("Rotate the cluster key", cluster.nodes["n1"])
    for node in cluster.members:
        assert not [path for path, content in config_files(node).items() if old_key in content]


@pytest.mark.long
def test_move_the_vip(cluster):
    if cluster.active() is cluster.nodes["n2"]:
        cluster.nodes["n2"].shell("reghactl switchover")
    follow("MOVE THE VIP", cluster.nodes["n3"])
    assert cluster.active() is cluster.nodes["n2"]


@pytest.mark.long
def test_reboot_the_active_node(cluster):
    node = cluster.active()
    wait_before, reboot, wait_after = guide("REBOOT A NODE")
    assert reboot == "systemctl reboot"
    node.shell(wait_before)
    node.shut_down()
    node.power_on()
    wait_for("reghad", lambda: node.status("reghactl", "show", "info") == 0)
    node.shell(wait_after)


@pytest.mark.long
def test_keep_the_newest_tags(cluster):
    node, builds = cluster.nodes["n1"], [f"build{number}" for number in range(12)]
    for tag in ("latest", "v1", *builds):
        cluster.push("ci/app", tag)
    for tag in builds:
        cluster.push("team/app", tag)
    rule = re.search(r"retention = .*", blocks("Keep only the newest tags", "text")[0])[0]
    settings = f'{inline("Keep only the newest tags", "grace")} settle = "5s"; {rule}'
    node.write(REGHA_CONF, node.read(REGHA_CONF).replace("gc = {", f"gc = {{ {settings}"))
    wait_for("the end of gc.grace", lambda: re.search(r"\bbuild1\b", node.shell("reghactl gc --preview")), 120, 2)
    follow("Keep only the newest tags", node)
    for repository, kept in {"ci/app": ["latest", "v1", *builds[2:]], "team/app": builds}.items():
        assert sorted(cluster.client.tags(repository)) == sorted(kept)
        for tag in kept:
            cluster.pull(repository, tag)


@pytest.mark.long
@pytest.mark.steps
def test_add_a_node(cluster):
    cluster.boot("n4")
    cluster.paste_join_line(follow("Add a node", cluster.nodes["n2"]), "n4")
    cluster.wait_healthy()
    assert login_statuses(cluster, cluster.client.login) == {200}


@pytest.mark.long
@pytest.mark.steps
def test_remove_a_node(cluster):
    node, removed = cluster.nodes["n3"], cluster.nodes["n4"]
    # The pushes postpone the new upload secret.
    assert "`reghactl key rotate --resume`" in follow("Remove a node", node)
    cluster.members.remove(removed)
    for path in (CLUSTER_KEY, "/etc/regha/credentials/registry-probe", "/etc/docker/registry/token.key"):
        assert node.read(path) != removed.read(path)
    removed.shell(inline("Remove a node", "systemctl") + " garage")


@pytest.mark.long
@pytest.mark.steps
def test_add_a_witness(cluster):
    node, witness, entry = cluster.nodes["n1"], cluster.nodes["n4"], blocks("Add a witness", "text")[0].strip()
    witness.shut_down()
    witness.reinstall()
    witness.power_on()
    node.write(REGHA_CONF, re.sub(r"(?ms)^(nodes = \(.*?\})\s*\);", rf"\1, {entry} );", node.read(REGHA_CONF)))
    cluster.paste_join_line(follow("Add a witness", node), "n4")
    cluster.wait_healthy()
    assert re.search(r"^n4 +witness ", node.shell("reghactl show cluster"), re.M)
