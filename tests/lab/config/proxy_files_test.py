# SPDX-License-Identifier: GPL-2.0-or-later
"""`reghactl proxy rules` and `reghactl proxy web`, with a real nginx on two nodes."""

import functools
import io
import os
import shutil
import tarfile

import pytest

import node_proxy
from lab import CLIENT, VIP
from node_proxy import SYSTEMCTL
from oci import digest as digest_of
from shared_config import ADMIN, COMMAND_S, REGHA_CONF, SharedCluster, edit, path_of, run
from token_client import TokenClient
from waiting import wait_for

RULES, DIGEST, LOCAL_RULES = "/etc/regha/proxy/rules.conf", "/etc/regha/proxy/web.sha256", "/etc/nginx/regha.d/a.conf"
DENY = f"deny {CLIENT};\n"
LOCATION = "location /private { return 410; }\n"
PASSWORD = "chosen password"


class ProxyCluster(SharedCluster):
    def __init__(self, nodes=("n1", "n2"), **options):
        super().__init__(nodes=nodes, **options)

    def start_and_wait(self):
        first, *others = self.nodes
        run(first, "certificate", "install", "--own-ca")
        first.run(ADMIN, "user", "add", "admin", "--password-stdin", text_in=PASSWORD, seconds=COMMAND_S)
        run(first, "user", "enable-roles", "--node-proxy", "--force")
        first.run(ADMIN, "init")
        first.run("tar", "-cf", "/media/etc.tar", "/etc/regha", "/etc/docker")
        for node in others:
            node.run("tar", "-xf", "/media/etc.tar", "-C", "/")
        self.start()
        node_proxy.install(self)
        for node in self.nodes:
            node_proxy.start(node)
        self.wait_in_sync()
        self.admin = TokenClient(self.client, f"https://{VIP}:443", f"admin:{PASSWORD}", first.etc / "regha/ca.crt")
        self.admin.realm = f"{self.admin.url}/auth/token"
        self.wait_statuses(*(401 for _ in self.nodes))
        return self.wait_primary(60)

    def get(self, node, path):
        return self.admin.send("GET", self.admin.url + path, address=node.address)

    def wait_statuses(self, *expected, path="/v2/"):
        def status(node):
            try:
                return self.get(node, path).status
            except OSError:
                return None

        wait_for(f"the statuses {expected}", lambda: tuple(map(status, self.nodes)) == expected, 60, 0.2)

    def wait_for_open_ports(self, *expected):
        """Of the ports behind nginx, exactly these answer the client, at the VIP and at each node."""

        def answers(host, port):
            return self.client.run("curl", "-skm", "1", f"https://{host}:{port}/", check=False).returncode == 0

        def is_as_expected():
            hosts = (VIP, *(node.address for node in self.nodes))
            return all(answers(host, port) == (port in expected) for host in hosts for port in (5000, 5002))

        wait_for(f"the open ports {expected}", is_as_expected, 120, 0.2)

    def set_rules(self, text, *options, status=0):
        (self.shared / "rules.conf").write_text(text)
        return run(self.nodes[0], "proxy", "rules", "/media/rules.conf", *options, status=status)

    def set_web(self, files, status=0):
        for name, content in files.items():
            (self.shared / "dist" / name).parent.mkdir(parents=True, exist_ok=True)
            (self.shared / "dist" / name).write_bytes(content)
        output = run(self.nodes[0], "proxy", "web", "/media/dist/", status=status)
        shutil.rmtree(self.shared / "dist")
        return output


pytestmark = pytest.mark.cluster(make=ProxyCluster)


def wait_for_health(node, text):
    wait_for(text, lambda: text in node.ctl("show", "health", check=False).stdout, 60, 0.3)


def remove_rules(cluster):
    run(cluster.nodes[0], "proxy", "rules", "--off")
    cluster.wait_statuses(401, 401)


def test_refused_upload_gets_a_login_challenge(cluster):
    (cluster.shared / "layer").write_bytes(bytes(30_000_000))
    url = f"https://{cluster.nodes[0].address}/v2/team/app/blobs/uploads/1234?_state=x"
    for options in [("-XPUT",), ("-XPATCH", "-HTransfer-Encoding: chunked", "-HAuthorization: Bearer expired")] * 6:
        reply = cluster.client.run("curl", "-ski", "-HExpect:", *options, "-T", cluster.shared / "layer", url).stdout
        assert reply.startswith("HTTP/1.1 401") and 'scope="repository:team/app:pu' in reply, reply


def test_web_interface_reaches_every_node(cluster):
    files = {"index.html": b"one", f"{'d' * 90}/{'f' * 90}.js": os.urandom(5_000_000), "empty": b""}
    cluster.set_web(files)
    for node in cluster.nodes:
        assert {name: cluster.get(node, f"/{name}").body for name in files} == files
    (etag,) = {cluster.get(node, "/").getheader("ETag") for node in cluster.nodes}
    hidden = dict.fromkeys((".git/HEAD", ".git/.lock", ".well-known/a", "app/.env"), b"")
    cluster.set_web({"index.html": b"two", **hidden})
    served = cluster.nodes[0].disk / "state/regha-proxy"
    assert [path.name for path in served.rglob(".*") if path.name != ".well-known"] == []
    cluster.nodes[0].run("touch", "/var/lib/regha-proxy/web/.env")
    statuses = [cluster.get(cluster.nodes[0], f"/{name}").status for name in (".env", ".git/HEAD", ".well-known/a")]
    assert statuses == [404, 404, 200]
    cluster.nodes[0].run("rm", "/var/lib/regha-proxy/web/.env")
    page = cluster.get(cluster.nodes[1], "/")
    assert page.body == b"two" and page.getheader("ETag") != etag and page.getheader("Content-Security-Policy")
    cluster.wait_statuses(404, 404, path="/empty")
    run(cluster.nodes[1], "proxy", "web", "--off")
    assert not list((cluster.nodes[0].disk / "state/regha-proxy").iterdir())


def test_bad_input_is_refused(cluster):
    assert "give either FILE or --off" in run(cluster.nodes[0], "proxy", "rules", status=2)
    assert "is empty" in cluster.set_rules("\n", status=1)
    assert "UTF-8" in cluster.set_rules("d\0e\0", status=1)
    assert "Permission denied" in cluster.set_rules("access_log /etc/access.log;", status=1)
    assert "index.html" in cluster.set_web({"other": b""}, status=1)
    assert "too long" in cluster.set_web({"index.html": b"", "n" * 101: b""}, status=1)
    (cluster.shared / "dist").mkdir()
    (cluster.shared / "dist/link").symlink_to("index.html")
    assert "is a link" in cluster.set_web({"index.html": b""}, status=1)


def test_rules_reach_every_node_and_survive_a_mistake(cluster):
    cluster.wait_for_open_ports(5000, 5002)
    cluster.set_rules("\ufeff# Nobody.\rdeny all;\r\n")
    cluster.wait_statuses(403, 403)
    cluster.wait_for_open_ports()
    assert "proxy rules --off" in run(cluster.nodes[0], "user", "enable-roles", "--host", VIP, status=6)
    cluster.wait_statuses(403, 403, path="/auth/health")
    assert 'unknown directive "typo" in line 2' in cluster.set_rules("\ntypo;", status=1)
    edit(cluster.nodes[0], RULES, "", "typo;")
    assert "only reghactl proxy rules" in run(cluster.nodes[0], "apply", status=6)
    run(cluster.nodes[0], "apply", "--discard")
    cluster.wait_statuses(403, 403)
    remove_rules(cluster)
    cluster.wait_for_open_ports(5000, 5002)


def test_rules_that_leave_the_access_alone_close_no_port(cluster):
    cluster.set_rules("add_header X-Site main always;")
    for node in cluster.nodes:
        wait_for("the header", lambda node=node: cluster.get(node, "/v2/").getheader("X-Site"), 60, 0.2)
    cluster.wait_for_open_ports(5000, 5002)
    remove_rules(cluster)


def test_an_allow_does_not_override_a_local_deny(cluster):
    cluster.nodes[0].write(LOCAL_RULES, DENY)
    try:
        assert "would override a `deny`" in cluster.set_rules("allow all;", status=6)
    finally:
        path_of(cluster.nodes[0], LOCAL_RULES).unlink()


@pytest.mark.long
def test_node_that_rejects_the_rules(cluster):
    first, second = cluster.nodes
    cluster.set_rules(DENY)
    second.write(LOCAL_RULES, LOCATION)
    wait_for_health(first, "/etc/nginx/regha.d differs between this node and node n2")
    output = cluster.set_rules(LOCATION, status=1)
    assert "node n2" in output and "duplicate location" in output, output
    cluster.wait_statuses(403, 403)
    assert path_of(second, RULES).read_text() == DENY

    cluster.set_rules(LOCATION, "--force", status=1)
    wait_for_health(first, "proxy-rules-rejected")
    cluster.wait_statuses(401, 503)
    path_of(second, LOCAL_RULES).unlink()
    cluster.wait_statuses(410, 410, path="/private")
    remove_rules(cluster)


@pytest.mark.long
def test_rules_that_fail_the_probe_are_refused(cluster):
    assert "/auth/health (status 403)" in cluster.set_rules("if ($host != x) { return 403; }", "--dry-run", status=1)


@pytest.mark.long
def test_node_without_its_updater_serves_only_with_the_rules(cluster):
    first, second = cluster.nodes
    second.run("touch", "/run/no-update")
    (cluster.shared / "rules.conf").write_text(DENY)
    command = first.spawn(ADMIN, "proxy", "rules", "/media/rules.conf", log=first.log("rules"))
    cluster.wait_statuses(403, 401)
    wait_for("the wanted rules", lambda: second.run("ls", "/run/regha/proxy/wanted", check=False).stdout, 60, 0.2)
    second.run("touch", "-d", "-3 minutes", "/run/regha/proxy/wanted")
    cluster.wait_statuses(403, 503)
    wait_for_health(second, "has not confirmed the cluster's rules")
    second.run(SYSTEMCTL, "try-restart")
    cluster.wait_statuses(403, 403)

    read_only = "mount --bind /run/regha/proxy /run/regha/proxy; mount -o remount,bind,ro /run"
    second.run("unshare", "-m", "sh", "-ec", f"{read_only}; ! {ADMIN} update-proxy")
    wait_for_health(second, "cannot create a directory in /run")
    second.run("unshare", "-m", "sh", "-ec", f"{read_only}; REGHA_STAGE_DIR=/run/regha/proxy {ADMIN} update-proxy")
    command.wait(COMMAND_S)
    second.run("touch", "-d", "-6 minutes", "/run/regha/proxy/report")
    wait_for_health(second, "has not confirmed the cluster's rules")
    second.run("rm", "/run/no-update")
    remove_rules(cluster)


@pytest.mark.long
def test_forced_rules_close_a_node_without_its_updater_at_once(cluster):
    first, second = cluster.nodes
    second.run("touch", "/run/no-update")
    (cluster.shared / "rules.conf").write_text(DENY)
    command = first.spawn(ADMIN, "proxy", "rules", "/media/rules.conf", "--force", log=first.log("rules"))
    wait_for("the change", lambda: "proxy_rules" in second.run("cat", "/run/regha/applied.conf").stdout, 60, 0.1)
    assert cluster.get(second, "/v2/").status == 503
    second.run("rm", "/run/no-update")
    assert command.wait(COMMAND_S) == 0
    cluster.wait_statuses(403, 403)
    assert "all nodes respond with 503" in cluster.set_rules(LOCATION, "--force", "--dry-run")
    remove_rules(cluster)


@pytest.mark.long
def test_an_edit_that_turns_the_rules_off_causes_a_warning(cluster):
    cluster.set_rules(DENY)
    edit(cluster.nodes[0], REGHA_CONF, "proxy_rules = true;", "")
    assert "loses its nginx rules" in run(cluster.nodes[0], "apply")
    remove_rules(cluster)


@pytest.mark.long
def test_deleted_interface_is_reported_while_it_is_served(cluster):
    cluster.set_web({"index.html": b"deleted"})
    (tags,) = cluster.shared.glob("registry/**/web-interface/_manifests/tags")
    for tag in list(tags.iterdir()):
        tag.rename(tags / f"other-{tag.name}")
    wait_for_health(cluster.nodes[0], "regha/web-interface was deleted")
    assert cluster.get(cluster.nodes[0], "/").body == b"deleted"
    cluster.set_web({"index.html": b"deleted"})


@pytest.mark.long
def test_overwritten_interface_is_reported(cluster):
    node = cluster.nodes[0]

    def publish(page):
        cluster.set_web({"index.html": page})
        tag = path_of(node, DIGEST).read_text()[:16]
        return next(cluster.shared.glob(f"registry/**/web-interface/_manifests/tags/{tag}/current/link"))

    other = publish(b"other").read_bytes()
    publish(b"overwritten").write_bytes(other)
    wait_for_health(node, "regha/web-interface was deleted or overwritten")
    publish(b"overwritten")
    wait_for("the repair", lambda: "proxy-web-missing" not in node.health_codes(), 60, 0.3)


@pytest.mark.long
def test_reload_with_a_bad_local_file_fails(cluster):
    node = cluster.nodes[1]
    node.write(LOCAL_RULES, "access_log /etc/access.log;")
    assert node.run(SYSTEMCTL, "try-reload-or-restart", check=False).returncode == 1
    wait_for_health(node, "/etc/access.log")
    path_of(node, LOCAL_RULES).unlink()
    node.run(SYSTEMCTL, "try-reload-or-restart")


@pytest.mark.long
def test_node_fetches_the_interface_after_gc_and_storage_faults(cluster):
    first, second = cluster.nodes
    cluster.set_web({"index.html": b"kept"})
    assert cluster.admin.push("other") == 201
    rule = 'gc = { grace = "1s"; retention = ( { repositories = "*"; keep_tags = ( "none" ); } ); };'
    edit(first, REGHA_CONF, "share = true;", f"share = true; {rule}")
    run(first, "apply")
    wait_for("an expired tag", lambda: "other" in run(first, "gc", "--dry-run", "--details"), 60, 1)
    run(first, "gc", "--confirm")
    assert cluster.admin.pull("other") == 404

    digest = path_of(first, DIGEST).read_text().strip()
    assert digest[:16] in run(first, "images")
    (blob,) = cluster.shared.glob(f"registry/**/{digest}/data")
    archive = blob.read_bytes()
    with tarfile.open(blob) as tar:
        assert tar.getnames() == ["index.html"]
    blob.unlink()
    second.run("rm", "-r", f"/var/lib/regha-proxy/web-{digest}")
    wait_for_health(first, "status 404 for regha/web-interface")
    blob.write_bytes(archive.replace(b"kept", b"lost"))
    wait_for_health(first, "does not match its digest")
    blob.write_bytes(archive)
    wait_for("the interface", lambda: cluster.get(second, "/").body == b"kept", 60, 0.3)


@pytest.mark.long
def test_interface_returns_with_a_restore(cluster):
    first, second = cluster.nodes
    cluster.set_web({"index.html": b"saved"})
    (first.disk / "backup").mkdir()
    run(first, "backup", "init", "/srv/backup")
    run(first, "backup")
    second.run("sh", "-c", "rm -r /media/registry/docker/registry/v2/[br]*s/* /var/lib/regha-proxy/*")
    wait_for_health(second, "proxy-web-missing")
    run(first, "restore", "--confirm")
    wait_for("the interface", lambda: cluster.get(second, "/").body == b"saved", 60, 0.3)


@pytest.mark.long
def test_foreign_archive_leaves_the_previous_interface(cluster):
    node, archive = cluster.nodes[0], io.BytesIO()
    cluster.set_web({"index.html": b"previous"})
    with tarfile.open(fileobj=archive, mode="w") as tar:
        tar.addfile(tarfile.TarInfo("../outside"))
    assert cluster.admin.push_blob("regha/web-interface", archive.getvalue()) == 201
    node.write(DIGEST, digest_of(archive.getvalue()).removeprefix("sha256:"))
    run(node, "apply")
    wait_for_health(node, "entry 1 of the archive is invalid")
    assert cluster.get(node, "/").body == b"previous"
    assert not (node.disk / "state/regha-proxy/outside").exists()
    run(node, "proxy", "web", "--off")


@pytest.mark.long
def test_firewall_admits_only_nodes_behind_the_rules(cluster):
    first, second = cluster.nodes
    cluster.set_rules(DENY)
    script = "ufw --force enable; reghactl setup --prepare --dry-run --open-firewall; ufw disable"
    plan = first.run("sh", "-ec", script, seconds=COMMAND_S).stdout
    assert "ufw allow 443/tcp" in plan, plan
    for port in (5000, 5002):
        assert f"from {second.address} to any port {port}" in plan and f"allow {port}" not in plan, plan

    def plan_after(change):
        return first.run("sh", "-ec", f"{{ {change}; }} >/dev/null; {script}", seconds=COMMAND_S).stdout

    restriction = "allow from 10.1.0.0/16 to any port 5000"
    assert "ufw allow 443/tcp" not in plan_after(f"ufw {restriction}")
    remove_rules(cluster)
    own = f"ufw allow from {second.address} to any port 5000 proto tcp"
    assert "ufw allow 5000/tcp" not in plan_after(f"ufw delete {restriction}; {own}")
    assert "ufw allow 5000/tcp" in plan_after(f"mkdir -p /etc/regha/local; echo + {own} >/etc/regha/local/ufw-rules")


@pytest.mark.long
@pytest.mark.cluster(make=functools.partial(ProxyCluster, nodes=("n1", "n2", "n3")), group="witness")
def test_rules_do_not_need_a_witness(cluster):
    first, _, witness = cluster.nodes
    edit(first, REGHA_CONF, 'name = "n3";', 'name = "n3"; witness = true;')
    run(first, "apply")
    cluster.wait_in_sync()
    wait_for("the witness to stop its registry", lambda: not witness.registry_pid(), 60, 0.3)
    witness.stop(60)
    wait_for("the loss", lambda: "unreachable" in first.ctl("show", "cluster", check=False).stdout, 60, 0.3)
    cluster.set_rules(DENY)
    assert [cluster.get(node, "/v2/").status for node in cluster.nodes[:2]] == [403, 403]
