# SPDX-License-Identifier: GPL-2.0-or-later
"""certbot renews the recommended cluster's certificate from Pebble, an ACME server for tests.

The tests run in order. The first node stands for the old registry's machine, to which the name points at first.
"""

import contextlib
import shutil
import ssl

import pytest

import certificates
from boot.nspawn_machine import root_with
from boot.operate import blocks
from boot.pebble import SERVER, Pebble
from boot.recommended import ADDRESSES, CLIENT_ADDRESS, NAME, VIP
from boot.run import say
from registry_client import REQUEST_ERRORS, RegistryClient
from waiting import wait_for

TURN_ON, RENEW_NOW, REHEARSE = (block.strip() for block in blocks("Renew with certbot", "sh"))
TAKE_OVER = f"reghactl certificate certbot --from /etc/letsencrypt/renewal/{NAME}.conf"
# Pebble cannot backdate a certificate, so this one stands for a certificate of 90 days with 20 days left.
INSTALL_DUE_CERTIFICATE = f"""{certificates.aged_script(f"DNS:{NAME}", 70, "/root/due")}
reghactl certificate install /root/due.crt /root/due.key"""

pytestmark = [pytest.mark.long, pytest.mark.skipif(not shutil.which("pebble"), reason="needs pebble")]


@pytest.fixture(scope="module")
def cluster(open_cluster):
    with open_cluster(root=root_with(say, "certbot", "python3-certbot-dns-rfc2136")) as cluster:
        yield cluster.create("--public-name", NAME)


@pytest.fixture(scope="module")
def pebble(cluster, tmp_path_factory):
    with Pebble(cluster.lan.name, tmp_path_factory.mktemp("pebble")) as pebble:
        pebble.start()
        pebble.trust()
        pebble.point_names_to(ADDRESSES["n1"])
        for node in cluster.members:
            node.write("/usr/local/share/ca-certificates/pebble.crt", pebble.certificate.read_text())
            node.write("/etc/hosts", node.read("/etc/hosts") + f"{VIP} {NAME}\n")
            # The tests start the timer's service themselves.
            node.shell("update-ca-certificates; systemctl is-active regha-renew.timer")
            node.shell("systemctl mask --now regha-renew.timer")
        yield pebble


def run_hourly_check(node):
    return node.status("systemctl", "start", "regha-renew.service", seconds=900) == 0


def journal(node):
    return node.run("journalctl", "-u", "regha-renew", "-u", "regha-certbot")


def has_expiry_warning(node):
    return "certificate-expiring" in node.output("reghactl", "-j", "show", "health")[1]


def has_failed_renewal(node):
    return node.status("test", "-e", "/run/regha/renewal-registry.report") == 0


def health(node):
    return node.output("reghactl", "-j", "show", "health")[1]


def count_handovers(cluster):
    return sum(node.run("journalctl", "-u", "reghad").count("because certbot has failed") for node in cluster.members)


def get_served_certificate(cluster, tls, address, port):
    """Returns None unless the certificate is valid for the name."""
    with contextlib.suppress(*REQUEST_ERRORS):
        return RegistryClient(cluster.lan.name, f"{NAME}:{port}", tls, timeout_s=5, address=address).certificate()
    return None


def wait_until_served(cluster, pebble, nodes):
    """Waits until the registries and the issuers serve the configured certificate, and returns it."""
    tls, chain = pebble.trust(), cluster.active().read("/etc/docker/registry/tls.crt")
    leaf = ssl.PEM_cert_to_DER_cert("".join(chain.partition(ssl.PEM_FOOTER)[:2]))
    endpoints = [(address, port) for address in (VIP, *(node.address for node in nodes)) for port in (5000, 5002)]

    def is_served():
        return all(get_served_certificate(cluster, tls, *endpoint) == leaf for endpoint in endpoints)

    wait_for("Pebble's certificate on every node", is_served, 120, 1)
    return leaf


def test_turning_on_needs_no_challenge(cluster, pebble):
    first = cluster.nodes["n1"]
    options = "--non-interactive --agree-tos --register-unsafely-without-email --elliptic-curve secp384r1"
    first.shell(f"certbot certonly {options} --standalone --server {SERVER} -d {NAME}")
    first.shell(INSTALL_DUE_CERTIFICATE)
    first.write("/etc/letsencrypt/cli.ini", "no-such-option = 1\n")
    first.shell(TAKE_OVER)
    assert pebble.count_orders() == 1
    assert all("secp384r1" in node.read("/etc/regha/certbot/registry.ini") for node in cluster.members)


def test_failing_renewal_is_reported_and_each_node_tries_once(cluster, pebble):
    pebble.point_names_to(CLIENT_ADDRESS)
    active = cluster.active()
    active.shell(f"{TURN_ON} --server {SERVER}")  # The copied account has a valid authorization.
    assert not run_hourly_check(active)
    wait_for("an attempt on every node", lambda: all(map(has_failed_renewal, cluster.members)), 300, 1)
    wait_for("the cause", lambda: "renewal-failed" in health(active) and "refused" in health(active), 60, 1)
    assert not run_hourly_check(cluster.active())
    assert count_handovers(cluster) == len(cluster.members) - 1
    assert "challenges have failed" in journal(active), journal(active)
    for node in cluster.members:
        wait_for("the health issue", lambda node=node: has_expiry_warning(node), 60, 1)
    assert active.status("runuser", "-u", "regha-certbot", "--", "test", "-w", "/run/regha/certbot") == 1


def test_refused_certificate_is_not_requested_again(cluster, pebble):
    pebble.point_names_to(VIP)
    active, order_count = cluster.active(), pebble.count_orders()
    active.shell(f"reghactl certificate certbot --name other.example.org --server {SERVER}")
    assert not run_hourly_check(active)
    assert not run_hourly_check(active)
    assert pebble.count_orders() == order_count + 1, journal(active)
    cluster.nodes["n1"].shell(TAKE_OVER)


def test_renews_while_the_first_node_is_off(cluster, pebble):
    first, *others = cluster.members
    first.cut_power()
    active, order_count = cluster.active(), pebble.count_orders()
    backup = next(node for node in others if node is not active)
    assert run_hourly_check(backup)
    assert pebble.count_orders() == order_count
    assert run_hourly_check(active), journal(active)
    wait_until_served(cluster, pebble, others)
    assert "secp384r1" in active.shell("openssl x509 -noout -text -in /etc/docker/registry/tls.crt")
    assert not active.shell("grep -rl 'PRIVATE KEY' /run/regha/certbot /var/lib/regha-certbot || true")
    assert run_hourly_check(active)
    assert pebble.count_orders() == order_count + 1
    first.power_on()
    wait_until_served(cluster, pebble, cluster.members)
    cluster.wait_healthy()
    assert not any(map(has_expiry_warning, cluster.members))


def test_guide_replaces_a_certificate_of_the_own_ca(cluster, pebble):
    active, order_count = cluster.active(), pebble.count_orders()
    active.shell(f"reghactl certificate install --own-ca\n{TURN_ON} --server {SERVER}")
    assert run_hourly_check(active)
    assert pebble.count_orders() == order_count
    assert "Renewal by certbot" in active.shell(RENEW_NOW)
    wait_until_served(cluster, pebble, cluster.members)


def test_rehearsal_answers_a_challenge_and_changes_nothing(cluster, pebble):
    active, before = cluster.active(), wait_until_served(cluster, pebble, cluster.members)
    pebble.point_names_to(CLIENT_ADDRESS)
    status, output = active.try_shell(REHEARSE)
    assert (status, "refused" in output, has_failed_renewal(active)) == (1, True, False), output
    pebble.point_names_to(VIP)
    assert "has succeeded" in active.shell(REHEARSE)
    assert wait_until_served(cluster, pebble, cluster.members) == before
    status, output = next(node for node in cluster.members if node is not active).try_shell(REHEARSE)
    assert (status, "reghactl switchover to" in output) == (6, True), output


def test_another_node_stands_in_and_reuses_the_key(cluster, pebble):
    active = cluster.active()
    active.shell(INSTALL_DUE_CERTIFICATE)
    active.shell("echo 'reuse-key = True' >>/etc/regha/certbot/registry.ini; reghactl apply")
    cluster.wait_healthy()
    active, order_count, handover_count = cluster.active(), pebble.count_orders(), count_handovers(cluster)
    key, certificate = (active.read(f"/etc/docker/registry/tls.{kind}") for kind in ("key", "crt"))
    active.shell("mv /usr/bin/certbot /root/certbot")
    assert not run_hourly_check(active)
    active.shell("mv /root/certbot /usr/bin/certbot")
    wait_for("the renewal", lambda: active.read("/etc/docker/registry/tls.crt") != certificate, 300, 1)
    wait_until_served(cluster, pebble, cluster.members)
    cluster.wait_healthy()
    stand_in = cluster.active()
    wait_for("the end of the renewal", lambda: stand_in.show("regha-renew", "ActiveState") == "inactive", 300, 1)
    assert stand_in is not active
    assert (pebble.count_orders(), count_handovers(cluster)) == (order_count + 1, handover_count + 1)
    assert active.read("/etc/docker/registry/tls.key") == key
    stand_in.shell(RENEW_NOW)
    assert stand_in.read("/etc/docker/registry/tls.key") != key


def test_dns_plugin_reads_its_credentials(cluster, pebble):
    """Pebble's DNS server has no zone to update, so the plugin fails only after it has queried that server."""
    active = cluster.active()
    keys = {"server": CLIENT_ADDRESS, "port": 8053, "name": "key", "secret": "c2VjcmV0"}
    active.write("/root/dns.ini", "".join(f"dns_rfc2136_{key} = {value}\n" for key, value in keys.items()), 0o600)
    # A new name, because Pebble can reuse the authorization of an earlier one and then sets no challenge.
    active.shell(f"{TURN_ON} --name '*.{NAME}' --server {SERVER} --authenticator dns-rfc2136 --credentials dns.ini")
    status, output = active.try_shell(RENEW_NOW)
    assert (status, "journalctl -u regha-certbot" in output) == (1, True), output
    assert "Unable to determine base domain" in journal(active), journal(active)
    assert active.status("test", "-e", "/run/regha/certbot/credentials") == 1
