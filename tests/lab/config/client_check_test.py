# SPDX-License-Identifier: GPL-2.0-or-later
"""The client check in health and in the trial of a change, on one node with nginx and a DNS name.

tests/boot/mistakes_test.py has the production cluster.
"""

import re
import shutil

import pytest

import guide
import registry
from lab import CLIENT, VIP
from node_proxy import HOSTS, NAME, OneNode, wait_for_verdict
from shared_config import edit, path_of, run
from upstream import Upstream
from waiting import wait_for

ROOT_DIRECTORY = "rootdirectory: /media/registry"

pytestmark = pytest.mark.cluster(make=OneNode)


def is_well(node):
    return node.ctl("nagios", check=False).returncode == 0


@pytest.fixture
def node(cluster):
    wait_for_verdict(cluster.nodes[0], "works", "works")
    return cluster.nodes[0]


@pytest.mark.long
def test_lost_name_stays_degraded_after_a_restart(node):
    def public_probe():
        return node.ctl_json("show", "probes", "registry-public")["health"]

    wait_for("the public probe", lambda: public_probe() == "up", 60, 1)
    node.write("/etc/hosts", "127.0.0.1 localhost\n")
    wait_for_verdict(node, "fails (name", "fails (name")
    node.wait_pid("reghad", 60, other_than=node.kill("reghad")[1])
    wait_for_verdict(node, "fails (name", "fails (name")
    assert f"pulls fail at https://{NAME} (name" in run(node, "nagios", status=1)
    assert node.metric("regha_client_check_success", operation="pull") == 0
    assert node.holds_vip() and public_probe() == "down"
    node.write("/etc/hosts", HOSTS)


def test_rules_that_break_clients_do_not_stay(cluster, node):
    for networks in ("", f"allow {CLIENT}; deny all;"):
        assert "proxy_pass" in cluster.set_rules(
            networks + "location /v2/ { limit_except GET { deny all; } }", status=1
        )
    output = cluster.set_rules("proxy_set_header X-Real-IP $remote_addr;", status=1)
    assert "upload: clients are sent to https://registry" in output
    assert cluster.admin.push("app") == 201
    assert "blob: HTTP 500" in cluster.set_rules("location ~ /blobs/sha { return 500; }", "--force")
    wait_for_verdict(node, "fails (blob", "")
    run(node, "proxy", "rules", "--off")


@pytest.mark.long
def test_rules_that_exclude_the_node_raise_no_alarm(cluster, node):
    assert "challenge: HTTP 403" in cluster.set_rules(f"allow {CLIENT}; deny all;")
    wait_for("the note", lambda: "public-url-unchecked" in node.health_codes(), 90, 1)
    assert is_well(node) and cluster.admin.push("app") == 201
    run(node, "proxy", "rules", "--off")


@pytest.mark.long
def test_rules_that_hide_images_stay_although_they_break_pushes(cluster, node):
    drops_host = "proxy_set_header X-Real-IP $remote_addr;"
    cluster.set_rules("location ~ ^/v2/other/ { return 404; }")
    assert cluster.admin.push("app") == 201
    assert "Try a client" in cluster.set_rules("location ~ ^/v2/app/ { return 404; }" + drops_host)
    assert cluster.admin.send("GET", f"{cluster.admin.url}/v2/app/tags/list").status == 404
    run(node, "proxy", "rules", "--off")


class OldRegistry(Upstream):
    """Records the Authorization header instead of the path."""

    def answer(self, method, path, authorization):
        self.requests.append((method, authorization))
        return (401, {"WWW-Authenticate": 'Basic realm="old"'}, b"") if self.login else (200, {}, b"{}")


@pytest.mark.long
@pytest.mark.parametrize("login", ["user:password", None], ids=("with a login", "open"))
def test_old_registry_with_the_name_gets_no_secret(cluster, node, login):
    for suffix in ("crt", "key"):
        shutil.copy(path_of(node, f"/etc/docker/registry/tls.{suffix}"), cluster.shared / f"upstream.{suffix}")
    with OldRegistry(cluster.listen, (CLIENT, 443)) as old:
        old.login = login
        old.load_certificate(cluster.shared)
        old.start()
        node.write("/etc/hosts", HOSTS.replace(VIP, CLIENT))
        wait_for_verdict(node, "not verified (name", "not verified (name")
        assert "begun, continued and cancelled" in run(node, "check")
        assert "challenge: HTTP 401" in cluster.set_rules("proxy_hide_header WWW-Authenticate;", status=1)
        wait_for("a healthy node", lambda: is_well(node), 90, 1)
        node.write("/etc/hosts", HOSTS)
        assert set(old.requests) == {("GET", None)}


class OtherCluster(OldRegistry):
    def answer(self, method, path, authorization):
        super().answer(method, path, authorization)
        challenge = f'Bearer realm="https://{NAME}/auth/token",service="regha-issuer"'
        return 401, {"WWW-Authenticate": challenge, "X-Regha-Key-Id": "0123456789abcdef"}, b""


@pytest.mark.long
def test_other_cluster_behind_the_reverse_proxy_gets_no_secret(cluster, node):
    for suffix in ("crt", "key"):
        shutil.copy(path_of(node, f"/etc/docker/registry/tls.{suffix}"), cluster.shared / f"upstream.{suffix}")
    with OtherCluster(cluster.listen, (CLIENT, 443)) as other:
        other.load_certificate(cluster.shared)
        other.start()
        node.write("/etc/hosts", HOSTS.replace(VIP, CLIENT))
        run(node, "user", "enable-roles", "--proxy", f"https://{NAME}", "--force")
        wait_for_verdict(node, "another cluster", "another cluster")
        assert "another cluster" in run(node, "check")
        assert set(other.requests) == {("GET", None)}
    node.write("/etc/hosts", HOSTS)
    run(node, "user", "enable-roles", "--node-proxy", "--force")


@pytest.mark.long
def test_manual_rule_limits_pushes_and_headers_are_added(cluster, node):
    rule = re.search(r"`(location /v2/ .*)`", guide.PAGE.with_name("regha-install.7.md").read_text())[1]
    rule = rule.replace("10.0.0.0/24", CLIENT)
    assert "upload: HTTP 403" in cluster.set_rules(rule + "add_header Strict-Transport-Security max-age=60 always;")
    assert (cluster.admin.push("app"), cluster.admin.pull("app")) == (201, 200)
    for path, policy in (("/v2/", "sandbox"), ("/", "frame-ancestors 'none'")):
        response = cluster.admin.send("GET", cluster.admin.url + path)
        assert response.getheader("Strict-Transport-Security") == "max-age=60"
        assert response.getheader("Content-Security-Policy") == policy
    run(node, "proxy", "rules", "--off")


@pytest.mark.parametrize(
    ("old", "new", "warning", "verdicts"),
    [
        ("http:\n", "http:\n  host: https://old.example.org\n", "sent to https://old", ("works", "not verified")),
        (ROOT_DIRECTORY, f"{ROOT_DIRECTORY}/new", "no longer serves its former images", ("no image", "works")),
    ],
    ids=("old name", "empty store"),
)
@pytest.mark.long
def test_change_that_can_be_intended_gets_a_warning(cluster, node, old, new, warning, verdicts):
    node.run("install", "-d", "-m", "777", "/media/registry/new")
    edit(node, registry.PATH, old, new)
    assert warning in run(node, "apply")
    wait_for_verdict(node, *verdicts)
    edit(node, registry.PATH, new, old)
    assert "Try a client" not in run(node, "apply")


@pytest.mark.long
def test_broken_change_is_rolled_back_unless_it_has_a_secret(cluster, node):
    before = path_of(node, registry.PATH).read_text()
    redirect = f"middleware: {{storage: [{{name: redirect, options: {{baseurl: 'https://{NAME}/'}}}}]}}\n"
    edit(node, registry.PATH, "", redirect)
    assert re.search("rolled back.*blob: HTTP 404", run(node, "apply", status=1))
    assert path_of(node, registry.PATH).read_text() == before
    edit(node, registry.PATH, "http:\n", f"{redirect}http:\n  secret: new\n")
    assert re.search("Warning.*blob: HTTP 404", run(node, "apply"))
    path_of(node, registry.PATH).write_text(before)
    run(node, "apply")


@pytest.mark.long
def test_verdict_of_a_cache_comes_from_its_storage(cluster, node):
    with Upstream(cluster.listen, (CLIENT, 6080)) as upstream:
        upstream.start()
        run(node, "cache", "add", "hub", f"http://{CLIENT}:6080", "--size", "3M", "--user", "ci")
        wait_for_verdict(node, "works", "read-only", index=1)
        node.run("install", "-d", "-m", "0", "/media/registry/regha-cache-hub/docker")
        wait_for_verdict(node, "fails (manifest", "", index=1)
        assert {path for _, path in upstream.requests} == {"/v2/"}
