# SPDX-License-Identifier: GPL-2.0-or-later
"""Wrong clocks, a foreign server at the VIP, and the trial of files that no reghactl command has checked."""

import re
import time

import pytest

import certificates
import registry
from bundles import bundle
from cluster import REGISTRY, Cluster
from lab import VIP
from machine import FOLDER
from shared_config import COMMAND_S, REGHA_CONF, SharedCluster, edit, path_of, run
from waiting import wait_for

CERTIFICATE = "/etc/docker/registry/tls.crt"


class TlsCluster(SharedCluster):
    """Starts with regha's CA and a login. Without load balancing, the Backups' probes cross the network."""

    def configure(self, **options):
        super().configure(**options)
        for node in self.nodes:
            path = path_of(node, REGHA_CONF)
            path.write_text(path.read_text().replace("share = true;", "share = false;"))

    def start_plain(self):
        super().start_and_wait()

    def start_and_wait(self):
        self.start_plain()
        run(self.nodes[0], "user", "add", "alice")
        run(self.nodes[0], "certificate", "install", "--own-ca")
        (self.shared / "ca.crt").write_text(run(self.nodes[0], "certificate", "ca"))
        certificates.make(self.shared / "pki")

    def verifies(self):
        return (
            self.client.run(
                "curl", "-s", "-m", "20", "--cacert", self.shared / "ca.crt", f"https://{REGISTRY}/v2/", check=False
            ).returncode
            == 0
        )

    def clock(self, days):
        return certificates.shifted_clock(self.build, self.shared, days, "/media")


class SingleNode(TlsCluster):
    """Has no shared configuration, so reghad publishes whatever files it finds."""

    def __init__(self, **options):
        super().__init__(nodes=("n1",), **options)

    def start_plain(self):
        Cluster.start_and_wait(self)


pytestmark = [pytest.mark.cluster(make=TlsCluster), pytest.mark.long]
single_node = pytest.mark.cluster(make=SingleNode, group="single")


def fingerprint(node):
    return node.ctl_json("certificate", "show")["sha256"]


def backups(cluster):
    return [node for node in cluster.nodes if node is not cluster.primary()]


def wait_healthy(cluster):
    for node in cluster.nodes:
        wait_for(
            f"health on {node.name}", lambda node=node: node.ctl("nagios", check=False).returncode == 0, 60, every=0.3
        )


def wait_code(node, code):
    wait_for(f"{code} on {node.name}", lambda: code in node.health_codes(), 60, every=0.3)


def wait_for_vip_probe(node, text):
    def result():
        return next(row["last_result"] for row in node.ctl_json("show", "probes") if row["name"] == "registry-vip")

    wait_for(f"{text!r} on {node.name}", lambda: text in (result() or ""), 60, every=0.3)


@pytest.mark.parametrize(
    "challenge",
    [
        'Basic realm="lab"',
        f'Bearer realm="https://{VIP}:5009/token",service="regha-issuer"',
        f'Bearer realm="https://{certificates.NAME}:5009/token",service="other"',
    ],
    ids=["basic", "issuer", "third-party"],
)
def test_foreign_server_gets_no_login(cluster, challenge):
    """The nodes trust the server's CA and resolve its name, but the VIP probe also requires the registry's key.

    The client check asks for a token without a password, because the server's certificate does not name the VIP.
    """
    active = cluster.primary()
    for node in cluster.nodes:
        edit(node, "/etc/hosts", "", f"{VIP} {certificates.NAME}\n")
        node.run("sh", "-c", 'cp "$0" /etc/ssl/certs/$(openssl x509 -noout -hash -in "$0").0', "/media/pki/root.crt")
    for node in backups(cluster):
        wait_for_vip_probe(node, "has no blob")
    log = active.log(f"foreign-{time.monotonic_ns()}")
    server = active.spawn(
        "/usr/bin/python3",
        FOLDER / "foreign_server_program.py",
        "5009",
        "/media/pki/good.pem",
        "/media/pki/leaf.key",
        challenge,
        log=log,
    )
    wait_for("the server", log.read_text, 30)
    active.run(
        "nft",
        "-f",
        "-",
        text_in="table ip foreign { chain in { type nat hook prerouting priority -100; "
        f"ip daddr {VIP} tcp dport 5000 dnat to {VIP}:5009; }}; }}",
    )
    try:
        for node in backups(cluster):
            wait_for_vip_probe(node, "does not have the registry's TLS key")
        wait_code(active, "registry-vip-pulls-failing")
        if challenge.startswith("Bearer"):
            wait_for("the client check's request for a token", lambda: "request /token?" in log.read_text(), 120, 0.3)
        assert cluster.primary() is active
    finally:
        active.run("nft", "delete table ip foreign")
        server.stop()
    requests = [line for line in log.read_text().splitlines() if line.startswith("request")]
    assert "request /v2/ None" in requests
    assert [line for line in requests if not re.fullmatch(r"request /(v2/?|token\?\S+) None", line)] == []
    wait_healthy(cluster)
    return f"{len(requests)} requests, none with a login; no failover"


@pytest.mark.parametrize("days", [-730, 3000])
def test_node_with_a_wrong_clock(cluster, days):
    """Neither as a Backup nor as the Active node does it renew, and it does not roll a renewal back."""
    node = backups(cluster)[0]
    before = fingerprint(node)
    node.stop()
    node.init = node.spawn("/usr/local/sbin/regha-init", log=node.log("regha"), environment=cluster.clock(days))
    wait_code(cluster.primary(), "peer-clock-skewed")
    for _ in ("Backup", "Active"):
        node.run("reghactl", "certificate", "renew", "--if-due", "--if-active", environment=cluster.clock(days))
        cluster.move_to(node)
    assert fingerprint(node) == before and cluster.verifies()
    run(backups(cluster)[0], "certificate", "renew")
    assert fingerprint(node) != before and cluster.verifies()
    node.stop()
    cluster.start([node])
    wait_healthy(cluster)


def test_forced_renewal_with_a_wrong_clock_is_rolled_back(cluster):
    node = cluster.nodes[0]
    done = node.run(
        "reghactl", "certificate", "renew", "--force", environment=cluster.clock(30), check=False, seconds=COMMAND_S
    )
    assert "rolled back" in done.stderr and "is not valid before" in done.stderr
    assert cluster.verifies()
    wait_healthy(cluster)


def test_roles_with_anonymous_pull(cluster):
    """The login counts as enforced, and the probes of the VIP get tokens before and after a new CA."""
    node = cluster.nodes[0]
    run(node, "user", "enable-roles")
    edit(node, REGHA_CONF, "config = ", "anonymous_pull = true; config = ")
    run(node, "apply")
    run(node, "certificate", "replace-ca")
    (cluster.shared / "ca.crt").write_text(run(node, "certificate", "ca"))
    run(node, "certificate", "replace-ca", "--finish")
    assert cluster.verifies()
    for each in backups(cluster):
        wait_for_vip_probe(each, "has no blob")
    wait_healthy(cluster)


def test_expiry_while_the_cluster_is_off(cluster):
    for node in cluster.nodes:
        node.stop()
    late = cluster.clock(400)
    before, started = path_of(cluster.nodes[0], CERTIFICATE).read_text(), time.monotonic()
    for node in cluster.nodes:
        node.init = node.spawn("/usr/local/sbin/regha-init", log=node.log("regha"), environment=late)
    wait_for(
        "a client with the later time to accept the certificate",
        lambda: (
            cluster.client.run(
                "curl",
                "-s",
                "-m",
                "5",
                "--cacert",
                cluster.shared / "ca.crt",
                f"https://{REGISTRY}/v2/",
                check=False,
                environment=certificates.shifted_clock(cluster.build, cluster.shared, 400),
            ).returncode
            == 0
        ),
        120,
        every=0.3,
    )
    seconds = time.monotonic() - started
    cluster.wait_in_sync()
    assert path_of(cluster.nodes[0], CERTIFICATE).read_text() != before
    return f"renewed {seconds:.1f} s after the start"


@single_node
def test_trial_rolls_back_an_unusable_certificate(cluster):
    node = cluster.nodes[0]
    saved = {
        path: path.read_text() for path in (path_of(node, CERTIFICATE), path_of(node, "/etc/docker/registry/tls.key"))
    }
    for name, cause in {
        "expired-issuer": "has an issuer that expired",
        "other-address": f"no subjectAltName for {VIP}",
        "wrong-issuer": "not followed by its issuer",
    }.items():
        for path, source in zip(saved, (f"{name}.pem", "leaf.key"), strict=True):
            path.write_text((cluster.shared / "pki" / source).read_text())
        assert cause in run(node, "apply", status=1)
        wait_for("the previous certificate", cluster.verifies, 30)
    for path, text in saved.items():
        path.write_text(text)
    run(node, "apply")


@single_node
def test_login_that_is_not_enforced(cluster):
    """The registry's command names a copy of config.yml, which then loses its auth section."""
    node = cluster.nodes[0]
    closed = path_of(node, registry.PATH).read_text()
    opened = closed.replace("auth:", "unused:")
    copy = cluster.shared / "copy.yml"
    copy.write_text(opened)
    copy.chmod(0o644)
    conf = path_of(node, REGHA_CONF)
    conf.write_text(re.sub(r"command = [^;]*;", "", conf.read_text()))
    edit(
        node, REGHA_CONF, "config = ", f'command = ( "{cluster.registry.path}", "serve", "/media/copy.yml" ); config = '
    )
    assert "accepts requests without a login" in run(node, "apply", status=1)
    wait_for("the rollback", lambda: "rolled back" in (bundle(node)["trial"] or ""), 60, every=0.3)
    copy.write_text(closed)
    run(node, "apply")
    copy.write_text(opened)
    run(node, "registry", "registry", "restart")
    wait_code(node, "registry-login-not-enforced")
    assert node.holds_vip() and node.ctl_json("user", "add", "bob", "--role", "admin")["changed"]


@pytest.mark.cluster(make=SingleNode, group="renewed CA")
def test_previous_ca_is_reported_while_it_matters(cluster):
    def wait_for_end():
        wait_for("the end of the issue", lambda: "ca-expiring" not in node.health_codes(), 60, every=0.3)

    def run_later(*arguments):
        node.run("reghactl", "certificate", *arguments, environment=clock, seconds=COMMAND_S)

    node, clock = cluster.nodes[0], cluster.clock(3600)
    node.stop()
    node.init = node.spawn("/usr/local/sbin/regha-init", log=node.log("regha"), environment=clock)
    wait_for("reghad", lambda: "certificate-expired" in node.ctl("show", "health", check=False).stdout, 60, every=0.3)
    run_later("renew")
    wait_code(node, "ca-expiring")
    run_later("install", "--force", "/media/pki/good.pem", "/media/pki/leaf.key")
    wait_for_end()
    run_later("install", "--own-ca")
    wait_code(node, "ca-expiring")
    run_later("replace-ca", "--finish")
    wait_for_end()
