# SPDX-License-Identifier: GPL-2.0-or-later
"""The procedures of regha-operate(7) on the production cluster, while clients push and pull without retries.

created_store_test.py has those for the storage, outages and backups, and upgrade_test.py those for upgrades.
"""

import json
import re
import subprocess
import tempfile

import pytest

from boot import distribution
from boot.client_machine import JOBS, ClientMachine, find_basic_programs, printed_commands
from boot.operate import (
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
from boot.procedure_cluster import ProcedureCluster
from boot.recommended import CLIENT_ADDRESS, NAME
from boot.system.cache import Cache
from boot.system.history import CORRUPT, History
from oci import make_image
from paths import ROOT
from processes import run
from registry_client import StatusError, authorization
from waiting import wait_for

CI_LOGIN = ("ci", "a password of one's own")


@pytest.fixture(scope="module")
def production(open_cluster, package):
    with open_cluster(ProcedureCluster, regha=package) as cluster:
        yield cluster.create()


@pytest.fixture
def cluster(production):
    with under_load(production):
        yield production
    production.check_docker()


def node_clients(cluster, port):
    """The certificate names no node."""
    return [cluster.client.using(host=f"{NAME}:{port}", address=node.address) for node in cluster.members]


def responses(cluster, port, path, login=None):
    return (client.send("GET", path, headers=authorization(login)) for client in node_clients(cluster, port))


def login_statuses(cluster, login):
    port, path = (443, "/auth/token") if isinstance(cluster, ProcedureCluster) else (5002, "/token")
    return {response.status for response in responses(cluster, port, f"{path}?service=regha-issuer", login)}


def served_certificates(cluster):
    return {client.certificate() for client in node_clients(cluster, 443)}


def add_limit_and_remove_a_user(cluster):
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


class TestRecommendedCluster:
    """The plain check runs these, so they need no package."""

    @pytest.fixture(scope="class")
    def recommended(self, open_cluster):
        with (
            tempfile.TemporaryDirectory(prefix="regha-backup-") as backup,
            open_cluster(nspawn_options=[f"--bind={backup}:/srv/backup"]) as cluster,
        ):
            yield cluster.create("--public-name", NAME)

    @pytest.fixture
    def cluster(self, recommended):
        with under_load(recommended):
            yield recommended

    def test_crane_and_a_build_need_only_the_printed_commands(self, recommended):
        """clients_test.py has the other clients."""
        with ClientMachine(find_basic_programs()) as client:
            client.start(recommended.lan, "10.0.0.201").start_docker()
            client.paste(printed_commands(recommended.members[1]), recommended.client.login[1])
            client.run_job(f"{JOBS['crane']}; {JOBS['build']}")

    def test_registry_knows_the_endpoint_of_the_created_store(self, recommended):
        for node in recommended.members:
            variables = node.shell("cat /proc/[0-9]*/environ 2>/dev/null | grep -az ^REGHA_CREATED_STORE= | xargs -0")
            endpoint = re.search(r"regionendpoint: \W?([\w:/.]+)", node.read(CONFIG_YML))[1]
            assert f"REGHA_CREATED_STORE={endpoint}" in variables.split()

    def test_journal_names_who_has_changed_a_tag(self, recommended):
        first, second = make_image("first"), make_image("second")
        recommended.client.push("team/app", "v1", first)
        recommended.client.push("team/app", "v1", second)
        recommended.client.delete("team/app", second.digest)
        (command,) = blocks("Who has changed a tag", "sh", ROOT / "man/regha-security.7.md")

        def read_entries():
            entries = [entry for node in recommended.members for entry in node.journal(*command.split()[1:])]
            fields = ("REGHA_ACTION", "REGHA_DIGEST", "REGHA_USER", "REGHA_ADDRESS")
            return len(entries) >= 3 and sorted(tuple(map(entry.get, fields)) for entry in entries)

        changes = ("write", first), ("write", second), ("delete", second)
        expected = sorted((action, image.digest, "admin", CLIENT_ADDRESS) for action, image in changes)
        assert wait_for("the entries", read_entries, 60) == expected

    def test_add_limit_and_remove_a_user(self, cluster):
        add_limit_and_remove_a_user(cluster)

    def test_another_node_restores_from_the_backup(self, recommended):
        """backup_test.py has the other procedures."""
        image = make_image("saved")
        recommended.client.push("saved", "v1", image)
        follow("Back up", recommended.members[1])
        recommended.client.delete("saved", image.digest)
        assert "restored saved:v1" in follow("Restore the images", recommended.members[2])
        assert recommended.client.pull("saved", "v1") == image.digest

    def test_cache_fetches_an_image_once(self, recommended):
        """cache_test.py has real clients, and the faults."""
        history = History()
        with Cache(recommended) as cache:
            cache.add()
            wait_for("a pull from the cache", lambda: not cache.pull(history, "pull", "v1").error, 120, 0.5)
            download_count = cache.upstream.count_downloads()
            again = cache.pull(history, "pull", "v1")
            assert not again.error and cache.upstream.count_downloads() == download_count > 0, again
        assert all(event.value != CORRUPT for event in history.events), "wrong image"

    @pytest.mark.long
    def test_change_the_registry_version(self, cluster):
        """registry_upgrade_test.py has the packages, the refusals and the rollback."""
        follow("Return to Distribution 2.8", cluster.members[0])
        wait_for_registry_version(cluster, 2)
        assert "[registry-unmaintained]" in cluster.members[0].shell("reghactl show health")
        follow("Move to Distribution 3", cluster.members[1])
        wait_for_registry_version(cluster, 3)


@pytest.mark.long
def test_add_limit_and_remove_a_user(cluster):
    add_limit_and_remove_a_user(cluster)


@pytest.mark.long
def test_prometheus_scrapes_every_node(cluster, tmp_path):
    def count_targets():
        query = [*in_lan, "promtool", "query", "instant", "http://127.0.0.1:9090", inline("MONITOR AND ALERT", "up{")]
        return subprocess.run(query, capture_output=True, text=True, check=False).stdout.count(" => 1 ")

    in_lan = ("ip", "netns", "exec", cluster.lan.name)
    for shipped, name in (("alerts.yml", "alerts.yml"), ("scrape.yml", "prometheus.yml")):
        (tmp_path / name).write_text(cluster.members[0].read(f"/usr/share/regha/prometheus/{shipped}"))
    run(*inline("MONITOR AND ALERT", "promtool").split(), cwd=tmp_path)
    options = ("--config.file=prometheus.yml", "--storage.tsdb.path=data")
    with subprocess.Popen([*in_lan, "prometheus", *options], cwd=tmp_path) as server:
        try:
            wait_for("all nodes in Prometheus", lambda: count_targets() == len(cluster.members), 90, 1)
        finally:
            server.kill()


@pytest.mark.long
def test_setup_has_named_the_gateway(cluster):
    for node in cluster.members:
        assert re.search(r"(?m)^gateway .* up ", node.shell(inline("PREVENT SPLIT BRAIN", "reghactl show")))


@pytest.mark.long
def test_renew_the_certificate(cluster):
    before = served_certificates(cluster)
    follow("Renew the certificate", cluster.nodes["n2"])
    wait_for("nginx to reload", lambda: not served_certificates(cluster) & before, every=0.5)
    assert len(served_certificates(cluster)) == 1


@pytest.mark.long
def test_replace_the_ca(cluster):
    node, before = cluster.nodes["n3"], served_certificates(cluster)
    begin, finish = guide("Replace the CA")
    node.shell(begin)
    cluster.client.tls.load_verify_locations(cadata=node.run("reghactl", "certificate", "ca"))
    cluster.paste_client_commands()
    cluster.nodes["n1"].shell(finish)
    wait_for("nginx to reload", lambda: not served_certificates(cluster) & before, every=0.5)
    cluster.check_docker()
    cluster.paste_client_commands()


@pytest.mark.long
def test_install_a_certificate_and_its_successor(cluster):
    for node in cluster.members[1:]:
        certificate = issue_certificate(cluster, node)
        cluster.give_docker_the_outside_ca()
        follow("Install your own certificate", node)
        wait_for("nginx to reload", lambda: served_certificates(cluster) == {certificate}, every=0.5)
        assert {response.status for response in responses(cluster, 443, "/v2/")} == {401}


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
    assert {response.getheader("X-Changed") for response in responses(cluster, 443, "/v2/")} == {"here"}


@pytest.mark.long
def test_roll_back_a_change(cluster):
    node = cluster.nodes["n3"]
    node.shell(f"sed -i 's/^  headers:$/&\\n    X-Mistake: [here]/' {CONFIG_YML}; reghactl apply")
    new, old, *_ = json.loads(node.run("reghactl", "-j", "revision", "list"))["revisions"]
    numbers = {"8": str(new["revision"]), "7": str(old["revision"])}
    node.shell(re.sub(r"\d", lambda number: numbers[number[0]], blocks("Roll back a change", "")[0]))
    assert {response.getheader("X-Mistake") for response in responses(cluster, 443, "/v2/")} == {None}


@pytest.mark.long
def test_discard_an_edit(cluster):
    node = cluster.nodes["n2"]
    node.shell(f"echo '# An edit' >>{REGHA_CONF}")
    node.shell(inline("Recover or discard an edit", "reghactl apply --discard"))
    assert node.read(f"{REGHA_CONF}.unpublished") == node.read(REGHA_CONF) + "# An edit\n"
    node.path(f"{REGHA_CONF}.unpublished").unlink()


@pytest.mark.long
def test_upgrade_the_registry(cluster):
    def runs_the_old_program(node):
        return "registry (deleted)" in node.try_shell("readlink /proc/[0-9]*/exe")[1]

    for node in cluster.members:
        distribution.install(node)
        assert runs_the_old_program(node)
        node.shell(blocks("Upgrade the registry", "")[0])
        node.shell(inline("Upgrade the registry", "reghactl registry NAME").replace("NAME", "hub"))
        wait_for("the old registries to exit", lambda: not runs_the_old_program(node), 120, 1)


@pytest.mark.long
def test_change_the_s3_keys(cluster):
    node, access_key, secret_key = cluster.nodes["n3"], "GK" + "2" * 24, "3" * 64
    old_key = re.search(r"accesskey: '(\w+)'", node.read(CONFIG_YML))[1]
    node.shell(f"garage key import --yes {access_key} {secret_key}")
    node.shell(f"garage bucket allow --read --write --owner registry --key {access_key}")
    node.write("/root/secret.txt", f"{secret_key}\n", 0o600)
    node.shell(blocks("Change the S3 keys", "sh")[0].replace("registry2", access_key))
    assert secret_key in node.read(CONFIG_YML)
    for member in cluster.members:
        wait_for("the end of the drain", lambda: not member.show_json("registries")[0]["draining_processes"], 120, 0.5)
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
    node.write(REGHA_CONF, re.sub("retention = .*", settings, node.read(REGHA_CONF)))
    wait_for("the end of gc.grace", lambda: re.search(r"\bbuild1\b", node.shell("reghactl gc --preview")), 120, 2)
    follow("Keep only the newest tags", node)
    for repository, kept in {"ci/app": ["latest", "v1", *builds[2:]], "team/app": builds}.items():
        assert sorted(cluster.client.tags(repository)) == sorted(kept)
        for tag in kept:
            cluster.pull(repository, tag)


@pytest.mark.long
def test_delete_and_undo(cluster):
    node, images = cluster.nodes["n2"], (("debian", "old"), ("ci/old", "v1"), ("ci/app", "v1"))
    for image in images:
        cluster.push(*image)
    assert "ci/old" in follow("Find what takes the space", node)
    cluster.configure_gc('grace = "10s"; settle = "5s"; keep_deleted = "72h";')
    wait_for("the end of gc.grace", lambda: node.try_shell(blocks("Delete an image", "sh")[0])[0] == 0, 120, 2)
    follow("Collect garbage", node)
    wait_for("the end of gc.grace", lambda: node.try_shell(blocks("Delete a repository", "sh")[0])[0] == 0, 120, 2)
    node.shell("reghactl gc --confirm --delete-tag ci/app:v1")
    assert not [tag for repository, tag in images if tag in cluster.client.tags(repository)]
    follow("Undo a deletion", node)
    for image in images[1:]:
        cluster.pull(*image)


@pytest.mark.long
@pytest.mark.steps
def test_add_a_node(cluster):
    cluster.add_machine("n4")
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
    cluster.destroy("n4")


@pytest.mark.long
@pytest.mark.steps
def test_add_a_witness(cluster):
    node, witness = cluster.nodes["n1"], cluster.add_machine("n4")
    entry = blocks("Add a witness", "text")[0].strip()
    node.write(REGHA_CONF, re.sub(r"(?ms)^(nodes = \(.*?\})\s*\);", rf"\1, {entry} );", node.read(REGHA_CONF)))
    cluster.paste_join_line(follow("Add a witness", node), "n4")
    node.shell("reghactl wait 4m redundant")
    assert re.search(r"^store .* not-applicable ", witness.shell("reghactl show probes"), re.M)
    cluster.wait_healthy()
    assert re.search(r"^n4 +witness +well ", node.shell("reghactl show cluster"), re.M)


@pytest.mark.long
def test_change_the_address_of_a_node(production):
    first, node = production.nodes["n1"], production.nodes["n3"]
    replace, check = (inline("Change the address of a node", f"reghactl {verb}") for verb in ("node", "wait"))
    node.address = "10.0.0.15"
    node.shell(f"""ip address flush eth0; ip address add {node.address}/24 dev eth0
        ip route replace default via {CLIENT_ADDRESS}""")
    wait_for("the loss", lambda: re.search(r"n3 .*unreachable", first.shell("reghactl show cluster")), every=0.5)
    production.paste_join_line(first.shell(replace.replace("NAME ADDRESS", f"n3 {node.address}")), "n3")
    first.shell(check)
    production.wait_healthy()
    production.check_docker()


@pytest.mark.long
def test_uninstall_the_active_node(production):
    node = production.active()
    node.type(inline("Remove only the package", "apt remove"))
    assert production.active() is not node and node.path(REGHA_CONF).exists()
    node.type(inline("Remove only the package", "apt purge"))
    assert node.path(CLUSTER_KEY).exists() and not node.path(REGHA_CONF).exists()
    assert node.show("garage", "SubState") == "running"
    production.check_docker()
