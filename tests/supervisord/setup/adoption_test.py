# SPDX-License-Identifier: GPL-2.0-or-later
"""Setup on one machine that runs a docker-registry with images."""

import re

import pytest

from supervisord.setup.nodes import (
    CLOSED_CONFIG,
    CONF,
    CONFIG,
    OLD,
    OPEN_CONFIG,
    SECOND,
    OldNode,
    keeps_clients_out,
)
from supervisord.setup.stage import ADDRESS, NODE, open_stage
from waiting import wait_for

pytestmark = [pytest.mark.root, pytest.mark.sanitized, pytest.mark.needs("docker-registry", "skopeo")]

SETUP = f"setup --yes --address {ADDRESS} --nodes {NODE}"
NEW = "--folder /var/lib/images"


@pytest.fixture(scope="module")
def shared_node(build):
    with open_stage(OldNode) as node:
        yield node


def test_images_are_never_dropped_silently(node):
    node.start_old(pushes=False)
    assert "has images" not in node.ctl(f"{SETUP} {NEW} --dry-run")
    node.push("v1")
    for storage in ("", NEW, "--create-store /var/lib/garage", "--access-key key"):
        node.refuses(f"{SETUP} {storage}", "run `reghactl adopt`")
    node.pull("v1")
    assert "has images" not in node.ctl(f"{SETUP} --folder {OLD}/. --dry-run")
    node.stop()
    before = node.old_files()
    assert f"reghactl import {OLD}\n" in node.ctl(f"{SETUP} {NEW}")
    assert node.read(f"{CONFIG}.before-setup") == CLOSED_CONFIG and node.old_files() == before


def test_a_registry_on_loopback_is_reported(node):
    node.ctl(f"{SETUP} --open --no-tls {NEW}")
    config = node.read(CONFIG)
    for host in ("0.0.0.0", "127.0.0.1"):
        node.write(CONFIG, re.sub("addr: .*", f"addr: {host}:5000", config))
        node.shell("rm -r /etc/regha/shared; mkdir -p /run/regha")
        node.shell("regha-admin init")
        node.ctl("setup --check-node")
        node.shell("grep -rq 'not at the VIP' /run/regha", fails=host == "0.0.0.0")
        assert keeps_clients_out(node) == (host == "127.0.0.1")


def test_a_terminal_gets_the_offer(node):
    node.start_old(OPEN_CONFIG)
    line = f"setup --address {ADDRESS} --nodes {NODE}"
    answers = ("Import them", ""), ("Name that", ""), ("Users file", ""), ("Let anyone", "y")
    assert "Adopt will:" in node.converse(f"{line} {NEW}", *answers)
    answers = ("Import them", "n"), ("port 443", ""), ("Name that", ""), ("Daily backup", "")
    output = node.converse(f"{line} {NEW} --recommended", *answers)
    assert f"import {OLD}" in output and "Adopt will" not in output, output
    node.pull("v1")


def test_the_owner_of_a_needed_port_is_named(node):
    def occupy(port):
        node.stop()
        program = f"import signal, socket; server = socket.create_server(('', {port})); signal.pause()"
        pid = node.shell(f'/usr/bin/python3 -c "{program}" >/dev/null 2>&1 & echo $! | tee /run/test/other.pid').strip()
        wait_for("the other program", lambda: node.shell(f"ss -Hltn sport {port}"), 30)
        return f"port {port} is in use by python3 (pid {pid}"

    for port in (9652, 9651, 5000):
        owner = occupy(port)
        assert owner in node.ctl(f"{SETUP} {NEW}", fails=True)
        assert not node.exists("/var/lib/images") and not node.exists(CONF)
        node.forget_answers()
    node.ctl(f"{SETUP} {NEW} --port 5001")
    node.shell("rm -r /etc/regha/shared /etc/regha/local/draft.json")  # A shared change would need reghad.
    node.refuses("setup --yes --port 5000", owner)
    node.shell("rm -r /run/systemd")
    assert f"Warning: {owner}" in node.ctl("setup --yes --port 5000")


def test_one_machine_moves_its_images_before_it_grows(node):
    node.ctl(f"{SETUP} {NEW}")
    # The test's /var/lib can be any file system, but a missing directory is on the root's.
    node.write(CONFIG, node.read(CONFIG).replace("/var/lib/images", "/regha-images"))
    output = node.shell(f"script -qec 'reghactl node add n2 {SECOND}' /dev/null </dev/null || echo status $?")
    assert "first run `reghactl store move`" in output and "Warning" in output and "not running" in output, output
    node.refuses(f"node add n2 {SECOND} </dev/null", "Warning: the images are on this node's own disk")
    node.refuses(f"node add n2 {SECOND} --force", "not running")
