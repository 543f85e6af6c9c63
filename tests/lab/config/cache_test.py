# SPDX-License-Identifier: GPL-2.0-or-later
"""`reghactl cache` on one node that stores in a directory. tests/boot/cache_test.py has three nodes and Garage."""

import json
import os
import re
import socket
import time

import pytest

import registry
from lab import CLIENT, VIP
from shared_config import COMMAND_S, REGHA_CONF, SharedCluster, edit, files_of, path_of, run
from token_client import TokenClient
from upstream import Upstream
from waiting import wait_for

SECRET = 'hunter2 "$x\\'
URL = f"https://{CLIENT}:6443"
CA = ("--upstream-ca", "/media/upstream.crt")
LOGIN = (*CA, "--upstream-user", "robot", "--upstream-password-file", "/media/password")
LOGIN_FILE = "/etc/docker/registry/hub-upstream.json"
PROBES = 'probes = ( { name = "disk"; type = "file"; url = "file:///media"; } );\n'
RECIPE = f"""version: 0.1
storage: {{filesystem: {{rootdirectory: /media/registry/old}}}}
proxy: {{remoteurl: "http://{CLIENT}:6080"}}
http:
  addr: :5010
  tls: {{certificate: /etc/docker/registry/tls.crt, key: /etc/docker/registry/tls.key}}
"""


class OneNode(SharedCluster):
    def __init__(self, **options):
        super().__init__(nodes=("n1",), registry_version=3, **options)

    def listen(self, address):
        with self.client.inside_network():
            return socket.create_server(address)

    def getter(self, url, login=None):
        ca = path_of(self.nodes[0], "/etc/regha/ca.crt")
        client = TokenClient(self.client, url, login, ca if ca.exists() else None)
        return lambda path, headers: client.request("GET", path, (), headers=headers).body

    def answers(self, url):
        try:
            return self.getter(url)("/v2/", {}) == b"{}"
        except OSError:
            return False


pytestmark = pytest.mark.cluster(make=OneNode)


@pytest.fixture
def upstream(cluster):
    with Upstream(cluster.listen, (CLIENT, 6443)) as server:
        server.use_tls(cluster.shared, f"IP:{CLIENT}")
        server.login = f"robot:{SECRET}"
        (cluster.shared / "password").write_text(SECRET + "\r\n")
        yield server.start()


@pytest.fixture
def plain_upstream(cluster):
    with Upstream(cluster.listen, (CLIENT, 6080)) as server:
        yield server.start()


def cache(node, *words):
    return json.loads(node.ctl("-j", "cache", *words, seconds=COMMAND_S).stdout)


def wait_for_upstream(node):
    def is_up():
        return any(row["name"] == "upstream" and row["health"] == "up" for row in node.ctl_json("show", "probes"))

    wait_for("the probe of the upstream", is_up, 60, 0.5)


def stored_files(cluster, name):
    return [path for path in (cluster.shared / f"registry/regha-cache-{name}").rglob("*") if path.is_file()]


def test_refusals_name_the_cause(cluster, upstream, plain_upstream):
    node = cluster.nodes[0]
    before = files_of(node)
    for words, status, cause in (
        (("add", "Hub", URL), 2, "lowercase"),
        (("add", "hub", f"https://robot:hunter2@{CLIENT}"), 2, "must not contain a login"),
        (("add", "hub", URL + "/v2/app"), 2, "without a path"),
        (("add", "hub", URL, "--size", "10"), 2, "M, G or T"),
        (("add", "hub", URL, *LOGIN), 6, "--open"),
        (("add", "hub", URL, "--image", "docker://debian"), 2, "REPOSITORY:TAG"),
        (("add", "hub", URL, "--http-proxy", f"http://{CLIENT}:6080"), 1, "407"),
        (("add", "hub", URL), 1, "--upstream-ca"),
        (("add", "hub", URL, *CA), 1, "--upstream-user"),
        (("add", "hub", URL, *LOGIN[:-1], "/media/upstream.crt", "--open"), 1, "rejects the user or the password"),
        (("add", "hub", URL, *LOGIN, "--open", "--port", "5000"), 1, "in use"),
        (("add", "registry", URL, *LOGIN, "--open"), 1, "already has"),
        (("remove", "registry", "--confirm"), 6, "has not created"),
        (("remove", "hub"), 6, "--confirm"),
    ):
        output = run(node, "cache", *words, status=status)
        assert cause in output and "hunter2" not in output
    assert cache(node, "add", "hub", URL, *LOGIN, "--open", "--dry-run")["changed"]
    assert files_of(node) == before


def test_cache_serves_shrinks_and_is_removed(cluster, upstream):
    node = cluster.nodes[0]
    before = files_of(node)
    added = cache(node, "add", "hub", URL, *LOGIN, "--user", "ci", "--size", "3M", "--image", "library/app:1")
    assert added["layers_verified"]
    get = cluster.getter(added["url"], "ci:" + added["passwords"]["ci"])
    assert b"UNAUTHORIZED" in cluster.getter(added["url"])("/v2/", {})
    for tag in "1234561":
        upstream.pull(get, tag)
    assert upstream.count_downloads() == 6 * 4
    for path in stored_files(cluster, "hub"):
        os.utime(path, (0, path.stat().st_mtime - 3600))
    edit(node, REGHA_CONF, 'every = "1m";', 'every = "1s"; settle = "1s";')
    edit(node, REGHA_CONF, "registries = ", PROBES + "registries = ")
    run(node, "apply")
    restore = "revision restore 0 --dry-run"
    assert "keep the current registries[hub].cache_size_mib\n" in run(node, *restore.split())
    plan = node.run("script", "-qec", f"reghactl {restore}", "/dev/null", text_in="", seconds=COMMAND_S).stdout
    assert plan.count("registries[hub]") == plan.count("config.yml[hub]") == 1, plan
    wait_for("the eviction", lambda: cache(node, "list")["caches"][0]["bytes"] == 2 << 20, 60, 0.3)
    with upstream.refusing():
        for reference in ("1", "6", upstream.publish("6")):
            upstream.pull(get, reference)
    upstream.pull(get, "2")
    assert upstream.count_downloads() == 7 * 4
    run(node, "gc", "hub", "--delete-tag", "library/app:2")
    upstream.pull(get, "2")
    assert upstream.count_downloads() == 8 * 4

    shown = node.ctl("show", "health", check=False).stdout
    assert re.search(rf'cache "hub" of {URL}: size .* of 3.0 MiB', shown)
    assert "hunter2" not in shown + node.log_text() + run(node, "revision", "diff", "2") + run(node, "cache", "list")
    assert "library/app" in run(node, "images", "hub") and "library/app" not in run(node, "images")
    edit(node, "/etc/docker/registry/hub-cache.yml", "/regha-cache-hub", "/.")
    assert 'overlaps that of registry "registry"' in run(node, "apply", status=6)
    edit(node, "/etc/docker/registry/hub-cache.yml", "registry/.", "registry/regha-cache-hub")

    assert cache(node, "remove", "hub", "--confirm")["changed"]
    assert files_of(node).keys() == before.keys() and not stored_files(cluster, "hub")


def wait_for_login(node, is_refused, seconds=60):
    wait_for("the check", lambda: ("upstream-login-failed" in node.health_codes()) == is_refused, seconds, 0.3)


def test_refused_layers_and_logins_are_reported(cluster, upstream):
    node, upstream.blob_status = cluster.nodes[0], 405
    output = run(node, "cache", "add", "hub", URL, *LOGIN, "--open", "--image", "library/app:1", status=1)
    assert "cannot serve library/app:1 (blob: " in output
    edit(node, LOGIN_FILE, "}", ",}")
    assert "not a valid JSON object" in run(node, "apply", status=1)
    edit(node, LOGIN_FILE, '",}', 'typo"}')
    assert 'Warning: cache "hub": the upstream rejects' in run(node, "apply")
    wait_for_login(node, is_refused=True)
    assert "hunter2" not in node.ctl("show", "health").stdout + node.log_text()
    cache(node, "remove", "hub", "--confirm")


@pytest.mark.long
def test_expired_password_is_noticed_without_a_pull(cluster, upstream):
    node = cluster.nodes[0]
    with Upstream(cluster.listen, (CLIENT, 6444)) as tokens:
        tokens.tls, tokens.login = upstream.tls, upstream.login
        upstream.login, upstream.realm = None, f"https://{CLIENT}:6444/token"
        tokens.start()
        words = ("cache", "add", "hub", URL, *LOGIN, "--open")
        assert "another server" in run(node, *words, "--token-server", f"https://{CLIENT}:1", status=6)
        assert not tokens.requests
        assert "Layers are not verified" in run(node, *words)
        wait_for("the login of reghad", lambda: len(tokens.requests) == 2, 60, 0.3)
        wait_for_login(node, is_refused=False)
        tokens.login = tokens.login.replace("hunter2", "hunter3")
        wait_for_login(node, is_refused=True, seconds=300)
        assert "(cache hub): Pulls may fail" in node.ctl("show", "health", "--screen", "80x24").stdout
        time.sleep(130)  # More than the interval for an accepted password.
        assert len(tokens.requests) == 3 and {path for _, path in upstream.requests} == {"/v2/"}
        edit(node, LOGIN_FILE, "hunter2", "hunter3")
        assert "rejects" not in run(node, "apply")
        wait_for_login(node, is_refused=False)
        upstream.pull(cluster.getter(cache(node, "list")["caches"][0]["url"]), "1")
    cache(node, "remove", "hub", "--confirm")


@pytest.mark.long
def test_every_trusted_token_server_is_checked(cluster, upstream):
    node = cluster.nodes[0]
    with Upstream(cluster.listen, (CLIENT, 6444)) as tokens:
        tokens.tls, tokens.login = upstream.tls, upstream.login
        upstream.login, upstream.realm = None, f"https://{CLIENT}:6444/token"
        tokens.start()
        cache(node, "add", "hub", URL, *LOGIN, "--open")
        config = path_of(node, "/etc/docker/registry/hub-cache.yml")
        config.write_text(config.read_text().replace("trustedrealms: [", f'trustedrealms: ["https://{CLIENT}:1", '))
        tokens.login = "robot:new"
        assert "the upstream rejects" in run(node, "apply")
        wait_for_login(node, is_refused=True)
    cache(node, "remove", "hub", "--confirm")


@pytest.mark.long
def test_layers_on_a_server_that_only_the_proxy_resolves(cluster, plain_upstream):
    node, plain_upstream.blob_server = cluster.nodes[0], "http://cdn.invalid"
    words = ("cache", "add", "far", f"http://{CLIENT}:1", "--http-proxy", f"http://{CLIENT}:6080")
    output = run(node, *words, "--image", "library/app:1", status=1)
    assert "cannot serve library/app:1 (blob: " in output and "must resolve public names" in output, output
    plain_upstream.blob_server = None
    assert "Pulls work" in run(node, "check", "library/app:1", "--registry", "far")
    cache(node, "remove", "far", "--confirm")


@pytest.mark.long
def test_verdict_of_a_cache_follows_its_storage(cluster, plain_upstream):
    def wait_for_pulls(verdict):
        line, words = f"(cache hub): Pulls {verdict}", ("show", "health", "--screen", "80x24")
        wait_for(line, lambda: line in node.ctl(*words).stdout, 90, 0.5)

    node, directory = cluster.nodes[0], cluster.shared / "registry/regha-cache-hub/docker"
    cache(node, "add", "hub", f"http://{CLIENT}:6080", "--image", "library/app:1")
    wait_for_pulls("work")
    directory.chmod(0)
    wait_for_pulls("fail")
    directory.chmod(0o755)
    cache(node, "remove", "hub", "--confirm")


@pytest.mark.long
def test_removal_can_be_finished_and_the_name_reused(cluster, plain_upstream):
    node, words = cluster.nodes[0], ("add", "hub", f"http://{CLIENT}:6080")
    plain_upstream.pull(cluster.getter(cache(node, *words)["url"]), "1")
    directory = stored_files(cluster, "hub")[0].parent
    directory.chmod(0o555)
    assert "repeat the command" in run(node, "cache", "remove", "hub", "--confirm", status=1)
    assert "an earlier cache" in run(node, "cache", *words, status=6)
    directory.chmod(0o755)
    assert cache(node, "remove", "hub", "--confirm")["changed"]
    assert not stored_files(cluster, "hub") and not cache(node, "remove", "hub", "--confirm")["changed"]


@pytest.mark.long
def test_edit_does_not_open_a_cache_by_accident(cluster, upstream):
    node = cluster.nodes[0]
    url = cache(node, "add", "hub", URL, *LOGIN, "--allow-from", f"{CLIENT}/32")["url"]
    upstream.pull(cluster.getter(url), "1")
    conf = path_of(node, REGHA_CONF)
    original = conf.read_text()
    conf.write_text(re.sub("allowed_networks.*?;", "", original))
    assert "anyone could pull" in run(node, "apply", status=6)
    conf.write_text(original)
    cache(node, "remove", "hub", "--confirm")


def test_cache_admits_only_the_networks_of_the_registry(cluster, plain_upstream):
    node, conf = cluster.nodes[0], path_of(cluster.nodes[0], REGHA_CONF)
    original = conf.read_text()
    edit(node, REGHA_CONF, "config = ", 'allowed_networks = ( "198.51.100.0/24" ); config = ')
    run(node, "apply")
    for options, is_admitted in ((), False), (("--open",), True):
        url = cache(node, "add", "hub", f"http://{CLIENT}:6080", *options)["url"]
        node.ctl("-t", "60s", "wait", "60s", "ready", "hub", seconds=COMMAND_S)
        assert (cluster.client.run("curl", "-skm", "3", f"{url}/v2/", check=False).stdout == "{}") == is_admitted
        cache(node, "remove", "hub", "--confirm")
    conf.write_text(original)
    run(node, "apply")


@pytest.mark.long
def test_cache_uses_a_proxy_and_gets_a_later_certificate(cluster, plain_upstream):
    node = cluster.nodes[0]
    cache(node, "add", "far", f"http://{CLIENT}:1", "--http-proxy", f"http://{CLIENT}:6080")
    run(node, "certificate", "install", "--own-ca")
    plain_upstream.pull(cluster.getter(f"https://{VIP}:5003"), "1")
    wait_for_upstream(node)
    cache(node, "remove", "far", "--confirm")


@pytest.mark.long
def test_handwritten_cache_without_upstream_blocks_nothing(cluster, plain_upstream):
    node, url = cluster.nodes[0], f"https://{VIP}:5010"
    run(node, "certificate", "install", "--own-ca")
    node.write("/etc/docker/registry/old.yml", RECIPE)
    entry = f'{{ name = "old"; config = "/etc/docker/registry/old.yml"; {registry.Registry(3).keys} }}'
    conf = path_of(node, REGHA_CONF)
    conf.write_text(conf.read_text().rpartition(")")[0] + f", {entry} );\n")
    run(node, "apply")
    wait_for("the cache", lambda: cluster.answers(url), 60, 0.3)
    plain_upstream.pull(cluster.getter(url), "1")
    assert re.search("requires = [^;]*old-read", node.ctl("show", "config").stdout), "the cache has lost its failover"
    wait_for_upstream(node)
    with plain_upstream.refusing():
        wait_for("the outage", lambda: "upstream-unreachable" in node.health_codes(), 90, 0.5)
        run(node, "certificate", "renew", "--force")
        plain_upstream.pull(cluster.getter(url), "1")
        node.ctl("registry", "old", "restart", check=False, seconds=COMMAND_S)
        wait_for("the cache to fail", lambda: not cluster.answers(url), 60, 0.3)
        run(node, "certificate", "renew", "--force")
        run(node, "user", "add", "alice")
        run(node, "user", "remove", "alice")
        assert node.holds_vip()
    wait_for("the cache to return", lambda: cluster.answers(url), 120, 0.5)
