# SPDX-License-Identifier: GPL-2.0-or-later
"""Real clients use the recommended cluster from a fresh machine that has run only the printed commands.

One cluster has regha's CA first, then the nginx recipe of regha-install(7), and then a wildcard certificate.
"""

import contextlib
import re

import pytest

import guide
from boot.client_machine import JOBS, ClientMachine, FreshMachine, find_all_programs, printed_commands
from boot.operate import REGHA_CONF, under_load
from boot.recommended import NAME, VIP
from processes import run
from waiting import wait_for

SERVER_ADDRESS = "10.0.0.50"
UPSTREAM_CONFIG = "{version: 0.1, storage: {inmemory: {}}, http: {addr: ':5000'}}"

pytestmark = pytest.mark.long
CACHE_YML = """\
version: 0.1
storage: {filesystem: {rootdirectory: /var/lib/docker-registry/cache}, delete: {enabled: true}}
proxy: {remoteurl: "http://UPSTREAM"}
http:
  addr: :5003
  draintimeout: 1h
  tls: {certificate: /etc/docker/registry/tls.crt, key: /etc/docker/registry/tls.key}
"""
CACHE_ENTRY = """\
{ name = "cache"; config = "/etc/docker/registry/cache.yml"; mode = "active-active";
  command = ( "/usr/lib/regha/registry", "serve", "{bundle}/registry.yml" ); }
"""


def recipe(heading, language, page=guide.PAGE):
    return guide.blocks(heading, language, "10.0.0.", page)


@pytest.fixture(scope="module")
def cluster(open_cluster):
    find_all_programs()
    with open_cluster() as cluster:
        yield cluster.create("--public-name", NAME)


@pytest.fixture(scope="module")
def wildcard(tmp_path_factory):
    """A directory with the usual wildcard certificate. Its root.pem stands for a CA that every system trusts."""
    directory = tmp_path_factory.mktemp("wildcard")
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90"
    script = f"""{request} -subj /CN=public -keyout root.key -out root.pem
        {request} -subj /CN=example.org -CA root.pem -CAkey root.key -keyout privkey.pem -out fullchain.pem \
            -addext 'subjectAltName=DNS:*.example.org,DNS:example.org' -addext basicConstraints=CA:FALSE"""
    run("sh", "-ec", script, cwd=directory)
    return directory


@pytest.fixture(scope="module")
def server(cluster):
    """Another machine of the site."""
    with FreshMachine(find_all_programs()) as machine:
        yield machine.start(cluster.lan, SERVER_ADDRESS)


@contextlib.contextmanager
def fresh_client(cluster, address, public_ca=None, dns_record=None):
    """The daemons already run when the commands are pasted."""
    with ClientMachine(find_all_programs()) as client:
        client.start(cluster.lan, address)
        if public_ca:
            client.shell(f"cp {public_ca} /usr/local/share/ca-certificates/public.crt; update-ca-certificates")
        if dns_record:
            client.shell(f"echo {dns_record} >>/etc/hosts")
        client.start_docker()
        client.start_containerd()
        client.paste(printed_commands(cluster.members[1]), cluster.client.login[1])
        yield client


def test_remedies_for_an_unconstrained_ca(open_cluster):
    """Older clusters have such a CA, and no name. Docker starts last, in place of the advised restart."""
    with open_cluster() as cluster, ClientMachine(find_all_programs()) as client:
        node = cluster.create().members[1]
        node.shell(f"reghactl setup --yes --public-name {NAME}")
        commands = printed_commands(node)
        client.start(cluster.lan, "10.0.0.201").shell(commands.rpartition("\n")[0])
        client.start_docker()
        client.paste(commands, cluster.client.login[1])
        variable = re.search(r"SSL_CERT_FILE=(.*)", commands)
        client.environment["SSL_CERT_FILE"] = variable[1]
        for name in ("crane", "helm", "oras", "syft"):
            client.run_job(JOBS[name])
        client.run_job(f"unset SSL_CERT_FILE; {JOBS['build']}")


class AllClients:
    @pytest.mark.parametrize("name", JOBS)
    def test_job(self, client, name):
        client.run_job(JOBS[name])

    def test_kubelet(self, client):
        client.run_pod()


class TestOwnCa(AllClients):
    @pytest.fixture(scope="class")
    def client(self, cluster):
        with fresh_client(cluster, "10.0.0.201") as client:
            yield client

    def test_curl(self, client):
        output = client.run_job("crane copy $BASE $REGISTRY/debian:12\n" + recipe("Scripts", "sh")[0])
        assert '"tags":["12"]' in output

    def test_health_follows_the_name(self, cluster):
        def issue(node):
            return "".join(re.findall(r"does not resolve.* on this node", node.shell("reghactl show health"))[:1])

        expected = ("does not resolve on this node", "does not resolve to a VIP on this node", "")
        for node, address in zip(cluster.members[1:], (SERVER_ADDRESS, VIP), strict=True):
            node.shell(f"echo {address} {NAME} >>/etc/hosts")
        wait_for("each node's result", lambda: tuple(map(issue, cluster.members)) == expected, 90, 1)


class TestProxy(AllClients):
    @pytest.fixture(scope="class")
    def client(self, cluster, server, wildcard):
        node = cluster.members[0]
        server.write("/etc/nginx/nginx.conf", f"events {{}} http {{ {recipe('Reverse proxy', 'nginx')[0]} }}")
        server.write("/etc/nginx/regha-ca.crt", node.run("reghactl", "certificate", "ca"))
        server.shell(f"cp {wildcard}/*.pem /etc/nginx; mkdir /var/lib/nginx /var/log/nginx")
        server.start_daemon("nginx", "test -e /run/nginx.pid")
        with under_load(cluster):
            node.shell(recipe("Reverse proxy", "sh")[0])
        with fresh_client(cluster, "10.0.0.202", wildcard / "root.pem", f"{SERVER_ADDRESS} {NAME}") as client:
            client.shell(f"ip route add prohibit {VIP}")
            yield client
        with under_load(cluster):
            node.shell(f"reghactl user enable-roles --host {NAME}")

    def test_probes_log_in_without_the_proxy(self, cluster, client):
        for node in cluster.members:
            probes = node.shell("reghactl -j show probes")
            assert "token server" not in probes and "not checked" not in probes


class TestWildcard(AllClients):
    @pytest.fixture(scope="class")
    def client(self, cluster, wildcard):
        node = cluster.members[2]
        run("cp", wildcard / "fullchain.pem", wildcard / "privkey.pem", node.path("/root"))
        pair = "--certificate fullchain.pem --certificate-key privkey.pem"
        output = node.shell(f"reghactl setup --yes {pair} --public-name images.example.org")
        assert "log in at https://images.example.org:5002/token instead of" in output
        cluster.wait_healthy()
        with fresh_client(cluster, "10.0.0.203", wildcard / "root.pem") as client:
            yield client

    def test_cache_beside_the_private_images(self, cluster, server, client):
        node, upstream = cluster.members[0], f"{SERVER_ADDRESS}:5000"
        server.write("/run/upstream.yml", UPSTREAM_CONFIG)
        server.start_daemon("docker-registry serve /run/upstream.yml", f"curl -f {upstream}/v2/")
        node.write("/etc/docker/registry/cache.yml", CACHE_YML.replace("UPSTREAM", upstream))
        text = node.read(REGHA_CONF).replace("vrid =", 'requires = ("registry-read"); requires_derived = false; vrid =')
        node.write(REGHA_CONF, re.sub(r"(?ms)^(registries = \(.*?\})\s*\);", rf"\1, {CACHE_ENTRY} );", text))
        cluster.on_all(lambda member: member.shell("install -d -o docker-registry /var/lib/docker-registry/cache"))
        node.shell("reghactl apply")
        cluster.wait_healthy()
        pull = f"crane copy $BASE {upstream}/library/app; docker pull images.example.org:5003/library/app"
        client.run_job(pull)
        node.shell("reghactl wait 2m redundant; reghactl switchover")
        client.run_job(pull)

        server.shell("ip link set eth0 down")
        cluster.on_all(lambda member: member.try_shell("reghactl registry cache restart"))
        client.wait_for("the cache to fail", lambda: client.try_shell("curl -m 5 https://images.example.org:5003")[0])
        client.run_job(JOBS["docker"])
