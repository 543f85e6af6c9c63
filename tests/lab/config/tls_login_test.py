# SPDX-License-Identifier: GPL-2.0-or-later
"""Login and TLS by command on three nodes with a shared configuration, under a client that does not retry."""
import contextlib
import json
import time

import pytest

import certificates
import registry
from bundles import bundle
from cluster import REGISTRY
from lab import VIP
from machine import FOLDER
from scenario import require
from shared_config import COMMAND_S, REGHA_CONF, SharedCluster, edit, path_of, run
from waiting import LabError, wait_for

PASSWORD = "chosen password"
USERS = "/etc/docker/registry/htpasswd"


class TlsCluster(SharedCluster):
    scheme = "http"

    @property
    def ca_file(self):
        return self.shared / "ca.crt"

    def curl(self, *options):
        """The set of outputs of the registries of all nodes, each reached under the VIP's name."""
        return {self.client.run("curl", "-s", "-m", "30", "-o", "/dev/null", "--cacert", self.ca_file, *options,
                                "--connect-to", f"::{node.address}:", f"{self.scheme}://{REGISTRY}/v2/",
                                check=False).stdout for node in self.nodes}

    def status(self, *options):
        return " ".join(self.curl("-w", "%{http_code}", *options))


pytestmark = [pytest.mark.cluster(make=TlsCluster), pytest.mark.steps]


def change(node, *words, text_in=""):
    return json.loads(node.run("reghactl", "-j", *words, seconds=COMMAND_S, text_in=text_in).stdout)


def problems(cluster):
    found = []
    for node in cluster.nodes:
        done = node.ctl("nagios", check=False)
        if done.returncode != 0:
            found.append(f"{node.name}: {done.stdout}{done.stderr}")
        else:
            found += [f"{node.name}: {row['name']} is shallow" for row in node.ctl_json("show", "probes") if row["shallow"]]
    return found


def wait_healthy(cluster):
    with contextlib.suppress(LabError):
        wait_for("health", lambda: not problems(cluster), 60, every=0.3)
        return
    raise LabError(f"not healthy: {problems(cluster)}")


@contextlib.contextmanager
def without_failover(cluster):
    def transitions():
        return [node.metric("regha_vrrp_transitions_total") for node in cluster.nodes]

    before = transitions()
    yield
    wait_healthy(cluster)
    require(transitions() == before, f"VRRP transitions: {before} became {transitions()}")


@contextlib.contextmanager
def undisturbed(cluster):
    """No failover, and no failed request of a client that has the login and the CA."""
    log = cluster.logs / f"client-{time.monotonic_ns()}.log"
    client = cluster.client.spawn("/usr/bin/python3", FOLDER / "tls_client_program.py", f"{cluster.scheme}://{REGISTRY}",
                                  f"alice:{PASSWORD}", cluster.ca_file, log=log)
    rounds = []
    try:
        wait_for("the client", lambda: log.read_text(), 30)
        with without_failover(cluster):
            yield rounds
    finally:
        client.stop()
    rounds += log.read_text().splitlines()
    require(set(rounds) == {"ok"}, f"the client failed: {[line for line in rounds if line != 'ok'][:5]}")


def test_login(cluster):
    wait_healthy(cluster)
    with undisturbed(cluster) as rounds:
        change(cluster.nodes[1], "user", "add", "alice", "--password-stdin", text_in=PASSWORD)
        require(cluster.status() == "401", "the registry is still open")
    return f"{len(rounds)} pushes and pulls, none failed; no failover; no probe is shallow"


def test_own_ca(cluster):
    with without_failover(cluster):
        change(cluster.nodes[2], "certificate", "install", "--own-ca")
        cluster.scheme = "https"
        cluster.ca_file.write_text(cluster.nodes[0].ctl("certificate", "ca").stdout)
        require(cluster.status("-u", f"alice:{PASSWORD}") == "200", "no TLS with the CA of another node")
    before = cluster.curl("-w", "%{certs}")
    with undisturbed(cluster) as rounds:
        change(cluster.primary(), "certificate", "renew")
        require(cluster.curl("-w", "%{certs}").isdisjoint({"", *before}), "the old certificate is still served")
    return f"no failover; {len(rounds)} pushes and pulls during the renewal, none failed"


def registry_pids(cluster):
    return [node.ctl_json("show", "registries")[0]["pid"] for node in cluster.nodes]


@contextlib.contextmanager
def without_restart(cluster):
    before = registry_pids(cluster)
    yield
    wait_healthy(cluster)
    assert registry_pids(cluster) == before
    assert all(node.ctl_json("show", "registries")[0]["digest"] == bundle(node)["digest"] for node in cluster.nodes)


def test_users_change_without_restart(cluster):
    n1, n2, n3 = cluster.nodes
    with without_restart(cluster), undisturbed(cluster) as rounds:
        first = change(n1, "user", "add", "bob")["password"]
        assert cluster.status("-u", f"bob:{first}") == "200"
        second = change(n2, "user", "add", "bob", "--force")["password"]
        assert (cluster.status("-u", f"bob:{first}"), cluster.status("-u", f"bob:{second}")) == ("401", "200")
        change(n3, "user", "remove", "bob")
        assert cluster.status("-u", f"bob:{second}") == "401"
    return f"{len(rounds)} pushes and pulls, none failed"


def test_ca_replacement(cluster):
    n1, n2, n3 = cluster.nodes
    old = cluster.ca_file.read_text()
    with without_restart(cluster):
        change(n1, "certificate", "replace-ca")
    cluster.ca_file.write_text(n2.ctl("certificate", "ca").stdout)
    with undisturbed(cluster) as rounds:
        change(n3, "certificate", "replace-ca", "--finish")
    cluster.ca_file.write_text(old)
    assert cluster.status() == "000"
    cluster.ca_file.write_text(n1.ctl("certificate", "ca").stdout)
    assert cluster.status() == "401" and old not in cluster.ca_file.read_text()
    return f"no failover; {len(rounds)} pushes and pulls, none failed"


def test_no_renewal_with_a_wrong_clock(cluster):
    ahead = certificates.shifted_clock(cluster.build, cluster.shared, 3000, "/media")
    before = cluster.curl("-w", "%{certs}")
    active = cluster.primary()
    for node in cluster.nodes:
        done = node.run("reghactl", "certificate", "renew", "--if-due", "--if-active", environment=ahead)
        assert ("clock disagrees" in done.stdout) == (node is active)
    assert active.run("reghactl", "certificate", "renew", environment=ahead, check=False).returncode == 6
    assert cluster.curl("-w", "%{certs}") == before


def test_forced_unusable_certificate(cluster):
    """Health reports it, the VIP stays, and other changes still work."""
    n1, n2, _ = cluster.nodes
    certificates.make(cluster.shared / "pki")
    install = ("certificate", "install", "/media/pki/expired-issuer.pem", "/media/pki/leaf.key")
    assert "has an issuer that expired" in run(n1, *install, status=1)
    with without_failover(cluster):
        change(n1, "user", "add", "erin")
        change(n1, *install, "--force")
        wait_for("the health issue", lambda: all("certificate-unusable" in node.health_codes() for node in cluster.nodes), 30)
        assert n2.ctl("nagios", check=False).returncode == 1
        assert change(n2, "user", "remove", "erin")["changed"]
        change(n1, "certificate", "install", "--own-ca")
    assert cluster.status() == "401"


@pytest.mark.long
def test_revoked_login_stays_revoked(cluster):
    n1, n2, n3 = cluster.nodes
    login = "carol:" + change(n1, "user", "add", "carol")["password"]
    change(n1, "certificate", "renew")  # The new processes have a directory that was written with carol.
    with without_restart(cluster):
        users = path_of(n1, USERS)
        users.write_text("".join(line for line in users.read_text().splitlines(True) if not line.startswith("carol:")))
        change(n1, "apply")
        assert cluster.status("-u", login) == "401"
        for process in ("regha-launcher", "reghad"):
            n3.wait_pid(process, 30, other_than=n3.kill(process)[1])
            assert cluster.status("-u", login) == "401"
            wait_healthy(cluster)
    n3.wait_pid(cluster.registry.process, 30, other_than=n3.kill(cluster.registry.process)[1])
    n2.power_off()
    cluster.revive(n2)
    wait_for("all registries", lambda: cluster.status("-u", f"alice:{PASSWORD}") == "200", 60, every=0.3)
    assert cluster.status("-u", login) == "401"
    cluster.wait_in_sync()
    wait_healthy(cluster)


@pytest.mark.long
def test_bad_users_are_rolled_back(cluster):
    node = cluster.nodes[0]
    with without_restart(cluster):
        path_of(node, USERS).write_text("# nobody\n")
        assert "credentials rejected" in run(node, "apply", status=1)
        assert cluster.status("-u", f"alice:{PASSWORD}") == "200"
    edit(node, USERS, "", "a line without a colon\n")
    assert "rolled back" in run(node, "apply", status=1)
    assert cluster.status("-u", f"alice:{PASSWORD}") == "200"
    wait_healthy(cluster)


@pytest.mark.long
def test_gc_after_a_change_of_users(cluster):
    change(cluster.nodes[0], "user", "add", "dave")
    with without_failover(cluster):
        cluster.primary().ctl("gc", seconds=COMMAND_S)


@pytest.mark.long
def test_served_expiry(cluster):
    """Health follows the served certificate, whatever a node's file holds."""
    node = cluster.primary()
    node.run("sh", "-ec", certificates.aged_script(f"IP:{VIP}", 80, "/media/own"))
    cluster.ca_file.write_text(cluster.ca_file.read_text() + (cluster.shared / "own.crt").read_text())
    with undisturbed(cluster):
        change(node, "certificate", "install", "/media/own.crt", "/media/own.key")
    wait_for("the note", lambda: "certificate" in node.ctl("show", "health", check=False).stdout, 30, every=0.3)
    require(not change(node, "certificate", "renew", "--if-due")["changed"], "the user's certificate was replaced")
    with undisturbed(cluster):
        change(node, "certificate", "install", "--own-ca")
    wait_for("the note to go", lambda: "certificate" not in node.ctl("show", "health", check=False).stdout, 30, every=0.3)


@pytest.mark.long
def test_new_vip(cluster):
    node = cluster.nodes[1]
    edit(node, REGHA_CONF, f'"{VIP}"', f'"{VIP}", "192.0.2.102"')
    change(node, "apply")
    names = change(cluster.nodes[0], "certificate", "show")["names"]
    require(names == [VIP, "192.0.2.102"], f"the certificate is for {names}")
    wait_healthy(cluster)


@pytest.mark.long
def test_token_server(cluster):
    """The VIP leaves a node whose token server has died."""
    servers = {node: node.spawn("/usr/bin/python3", "-m", "http.server", "--directory", "/tmp", "5001",
                                log=node.log("token")) for node in cluster.nodes}
    node = cluster.nodes[0]
    text = path_of(node, registry.PATH).read_text()
    edit(node, registry.PATH, text[text.index("auth:"):], f"auth: {{token: {{realm: 'http://{VIP}:5001/', service: s, "
         "issuer: i, rootcertbundle: /etc/docker/registry/tls.crt}}\n")
    change(node, "apply")
    for each in cluster.nodes:
        wait_for(f"the probe on {each.name}", lambda each=each: each.ctl(
            "wait", "5s", "up", "token", check=False).returncode == 0, 60, every=0.2)
    active, started = cluster.primary(), time.monotonic()
    servers[active].stop()
    cluster.wait_primary(60, other_than=active)
    return f"failover after {time.monotonic() - started:.1f} s"
