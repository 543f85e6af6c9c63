# SPDX-License-Identifier: GPL-2.0-or-later
"""The public name, the CA's constraints and a proxy's URL, while regha does not run."""

import os
import pty
import re
import subprocess

import pytest

from base_machine import ENVIRONMENT
from supervisord.setup.nodes import CONFIG, NAME, Node
from supervisord.setup.stage import ADDRESS, NODE, hear, open_stage

pytestmark = [pytest.mark.root, pytest.mark.sanitized]

FIRST_SETUP = f"setup --nodes {NODE} --address {ADDRESS} --folder /var/lib/images"
PAIR = "--certificate own.crt --certificate-key own.key"


@pytest.fixture(scope="module")
def shared_node(build):
    with open_stage(Node) as node:
        yield node


def test_everything_follows_the_name(node):
    output = node.ctl(f"{FIRST_SETUP} --public-name Registry.Example.org.")
    assert node.realm() == f"https://{NAME}:5002/token"
    for text in (node.realm(), f"admin {NAME}:5000", f"{NAME} does not resolve", "update-ca-certificates"):
        assert text in output, output
    assert f"for {NAME} with all its subdomains" in output and f"regha-{ADDRESS}.crt" in output, output
    assert "# Java ignores these limits" in output, output
    add_host = re.search("^getent .*", output, re.M)[0]
    node.shell(f"printf '127.0.0.1 localhost' >/etc/hosts; {add_host}; {add_host}")
    assert node.read("/etc/hosts") == f"127.0.0.1 localhost\n{ADDRESS} {NAME}\n"
    output = node.ctl(f"setup --public-name {NAME}")
    assert "Nothing to change" in output and "resolve" not in output and "crane" not in output, output
    for wrong in ("'*.example.org'", "localhost", ADDRESS, f"https://{NAME}", f"{NAME}:5000", "a." * 64 + "org"):
        node.refuses(f"setup --public-name {wrong}", "DNS name")


def test_only_the_public_name_moves_a_realm(node):
    output = node.ctl(FIRST_SETUP)
    assert "Note: clients log in at" in output, output
    node.ctl("certificate replace-ca --permit example.org")
    node.ctl("certificate replace-ca --finish")
    node.ctl(f"setup --dns-name other.example.org --dns-name {NAME}")
    assert node.realm() == f"https://{ADDRESS}:5002/token"
    node.shell(f"sed -i '/^http:/a\\  host: https://{ADDRESS}:5000' {CONFIG}")
    output = node.ctl(f"setup --public-name {NAME}")
    assert f"directs uploads to {ADDRESS}" in output, output
    assert f"https://{NAME}:5002/token instead of https://{ADDRESS}:5002/token" in output, output
    assert "not shown" not in output and f"USER {NAME}:5000" in node.ctl("setup"), output


def test_the_warning_has_the_command_for_logins_at_the_vip(node):
    line = f"{FIRST_SETUP} --dns-name {NAME}"
    node.shell(f"echo {ADDRESS} {NAME} >/etc/hosts")  # A client may still lack the name.
    output = node.ctl(line)
    assert node.realm() == f"https://{NAME}:5002/token" and f"has chosen {NAME}" in output, output
    assert "has chosen" not in node.ctl(line)
    node.ctl(re.search("`reghactl (user enable-roles .*)`", output)[1])
    node.ctl(line)
    assert node.realm() == f"https://{ADDRESS}:5002/token"


def test_the_first_of_several_plain_names_is_taken(node):
    node.issue(f"DNS:localhost,DNS:{NAME},DNS:docker.example.org")
    output = node.ctl(f"{FIRST_SETUP} {PAIR}")
    assert node.realm() == f"https://{NAME}:5002/token"
    assert f"has chosen {NAME}" in output and f"admin {NAME}:5000" in output, output
    assert "has chosen" not in node.ctl("setup --public-name docker.example.org")
    node.issue("DNS:new.example.org,DNS:other.example.org")
    assert "https://new.example.org:5002/token instead of" in node.ctl("certificate install own.crt own.key --force")


def test_a_wildcard_certificate_has_no_default_name(node):
    for names in ("DNS:*.example.org,DNS:example.org", "DNS:example.org,DNS:*.example.org", "DNS:*.example.org"):
        node.issue(names)
        node.refuses(f"{FIRST_SETUP} {PAIR}", "--public-name")


def test_an_unambiguous_name_is_preferred(node):
    node.issue(f"DNS:www.example.org,DNS:{NAME}")
    node.shell(f"echo {ADDRESS} {NAME} >/etc/hosts")
    assert f"log in at https://{NAME}:" in node.ctl(f"{FIRST_SETUP} {PAIR} --dry-run")
    node.reset()
    node.issue(f"IP:{ADDRESS},DNS:localhost,DNS:{NAME}")
    assert f"log in at https://{NAME}:" in node.ctl(f"{FIRST_SETUP} {PAIR} --dry-run")


def test_a_wildcard_gets_its_name(node):
    node.issue("DNS:*.example.org,DNS:example.org")
    node.refuses(f"{FIRST_SETUP} {PAIR} --public-name a.b.example.org", "not valid for")
    assert f"admin {NAME}:5000" in node.ctl(f"{FIRST_SETUP} {PAIR} --dns-name {NAME}")
    node.issue("DNS:example.org,DNS:*.example.org")
    node.ctl("certificate install own.crt own.key")
    assert node.realm() == f"https://{NAME}:5002/token"
    node.ctl("setup --public-name images.example.org")
    assert node.realm() == "https://images.example.org:5002/token"


def test_a_wildcard_replaces_the_own_ca_and_back(node):
    node.ctl(f"{FIRST_SETUP} --public-name {NAME}")
    node.issue("DNS:*.example.org,DNS:example.org")
    node.ctl("certificate install own.crt own.key")
    assert "no longer valid for *.example.org" in node.ctl("certificate install --own-ca")
    assert node.realm() == f"https://{NAME}:5002/token"


def test_constraints_bind_the_key_of_the_ca(node):
    def verify(names, fails):
        node.issue(names, "-CA /etc/regha/ca.crt -CAkey /etc/regha/ca.key")
        assert ("subtree violation" in node.shell("openssl verify -CAfile /etc/regha/ca.crt own.crt", fails)) == fails

    node.ctl(FIRST_SETUP)
    assert "Name Constraints: critical" in node.shell("openssl x509 -text -in /etc/regha/ca.crt")
    verify(f"IP:{ADDRESS}", fails=False)
    for names in (f"DNS:{NAME}", f"IP:{NODE}", "IP:2001:db8::1"):
        verify(names, fails=True)
    for line in ("setup --address 192.0.2.101", f"setup --public-name {NAME}"):
        node.shell(re.search("`(.*)`", node.refuses(line, "name constraints exclude"))[1])
        node.ctl("certificate replace-ca --finish")
        node.ctl(line)
    node.ctl("certificate replace-ca")
    node.ctl("certificate replace-ca --finish")
    verify(f"DNS:{NAME},IP:192.0.2.101", fails=False)
    verify("DNS:example.org", fails=True)


def test_a_named_registry_keeps_its_ca_at_another_vip(node):
    node.ctl(f"{FIRST_SETUP} --public-name {NAME}")
    ca = node.read("/etc/regha/ca.crt")
    assert "must connect by name" in node.ctl("setup --shared-config --vip 192.0.2.101")
    assert ADDRESS not in node.ctl("certificate show")  # With it, a renewal would demand the new VIP.
    node.ctl("certificate renew")
    assert node.read("/etc/regha/ca.crt") == ca and node.realm() == f"https://{NAME}:5002/token"
    node.shell(f"openssl verify -CAfile /etc/regha/ca.crt -verify_hostname {NAME} /etc/docker/registry/tls.crt")


def test_logins_at_the_vip_need_a_ca_for_the_new_vip(node):
    node.ctl(f"{FIRST_SETUP} --public-name {NAME}")
    node.ctl(f"user enable-roles --host {ADDRESS}")
    node.refuses("setup --shared-config --vip 192.0.2.101", "name constraints exclude")


def test_the_node_proxy_survives_other_changes(node):
    node.ctl(f"{FIRST_SETUP} --public-name {NAME}")
    node.refuses(f"user enable-roles --node-proxy --proxy https://{NAME}", "cannot be combined")
    assert "TCP port 443" in node.ctl("user enable-roles --node-proxy --force")
    node.ctl("certificate renew")
    output = node.ctl("setup")
    assert f"USER {NAME}\n" in output and "BEGIN CERTIFICATE" in output, output
    assert f"certs.d/{NAME}/ca.crt" in output and f"certs.d/{NAME}:5000/ca.crt" in output, output
    assert node.realm() == f"https://{NAME}/auth/token"
    node.shell("reghad -t --dump >/run/dump.conf; reghad -t -c /run/dump.conf")
    node.shell(f"sed -i '/^http:/a\\  host: https://{NAME}:5000' {CONFIG}")
    assert "past the proxy" in node.shell("reghad -t", fails=True)
    node.shell(f"sed -i '/^  host:/d' {CONFIG}")
    node.ctl(f"user enable-roles --host {NAME}")
    assert node.realm() == f"https://{NAME}:5002/token" and "nodeproxy" not in node.read(CONFIG)


def test_the_realm_can_name_a_proxy(node):
    node.ctl(FIRST_SETUP)
    for wrong in (NAME, f"https://{NAME}/v2", "https://localhost", f"tcp://{NAME}:1", f"https://me@{NAME}"):
        node.refuses(f"user enable-roles --proxy {wrong}", "must be a URL")
    node.refuses(f"user enable-roles --proxy http://{NAME}", "must use https")
    node.ctl(f"user enable-roles --proxy https://{NAME}:443/")
    node.ctl("certificate renew")
    assert "TCP port 6000" in node.ctl("user enable-roles --port 6000")
    assert node.realm() == f"https://{NAME}/token"
    output = node.ctl("setup")
    assert f"USER {NAME}\n" in output and "getent" not in output and "If a private CA" in output, output
    for wrong in ("443", "many", "5000", "[1]", "70000"):
        node.shell(f"sed -i 's/ port: .*/ port: {wrong}/' {CONFIG}")
        assert re.search("auth.token.* port", node.shell("reghad -t", fails=True)), wrong
    node.shell(f"""sed -i 's/ port: .*/ port: "6000" # quoted/' {CONFIG}""")
    node.ctl(f"user enable-roles --host {ADDRESS}")
    assert node.realm() == f"https://{ADDRESS}:6000/token" and " port:" not in node.read(CONFIG)


def test_a_terminal_asks_for_the_name(node):
    for name in (NAME, ""):
        node.reset()
        master, terminal = pty.openpty()
        words = node.machine.enter("reghactl", *FIRST_SETUP.split(), "--recommended")
        process = subprocess.Popen(words, stdin=terminal, stdout=terminal, stderr=terminal, env=ENVIRONMENT)
        os.close(terminal)
        dialogue = {"Name that": "https://a", "not a DNS name": name, "Daily backup": "", "Make these changes": "y"}
        for question, answer in dialogue.items():
            hear(master, "", question)
            os.write(master, f"{answer}\n".encode())
        assert "update-ca-certificates" in hear(master, "", "shown only now")
        assert process.wait(120) == 0 and node.realm() == f"https://{name or ADDRESS}:5002/token"
        os.close(master)
