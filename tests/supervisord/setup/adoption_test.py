# SPDX-License-Identifier: GPL-2.0-or-later
"""Setup on one machine that runs a docker-registry with images. The cases that start regha are long."""

import ctypes
import json
import os
import re

import pytest

import minio
from supervisord.setup.nodes import (
    CLOSED_CONFIG,
    CONF,
    CONFIG,
    HTPASSWD,
    OLD,
    OPEN_CONFIG,
    SECOND,
    USERS,
    OldNode,
    keeps_clients_out,
)
from supervisord.setup.stage import ADDRESS, KEY, NODE, open_stage
from waiting import wait_for

pytestmark = [pytest.mark.root, pytest.mark.sanitized, pytest.mark.needs("docker-registry", "skopeo")]

KEPT, MARKER = "/var/lib/regha-adopted", "/etc/regha/adoption"
SETUP = f"setup --yes --recommended --address {ADDRESS} --nodes {NODE}"
NEW = "--folder /var/lib/images"


@pytest.fixture(scope="module")
def shared_node(build):
    with open_stage(OldNode) as node:
        yield node


def test_images_are_never_dropped_silently(node):
    node.start_old(pushes=False)
    assert "has images" not in node.ctl(f"{SETUP} {NEW} --dry-run")
    node.refuses(f"{SETUP} {NEW} --adopt", f"{OLD} has no images")
    node.push("v1")
    for storage in ("", NEW, "--create-store /var/lib/garage", "--access-key key"):
        node.refuses(f"{SETUP} {storage}", "add --adopt")
    node.pull("v1")
    assert "has images" not in node.ctl(f"{SETUP} --folder {OLD}/. --dry-run")
    node.stop()
    before = node.old_files()
    assert f"reghactl import {OLD}\n" in node.ctl(f"{SETUP} {NEW}")
    assert node.read(f"{CONFIG}.before-setup") == CLOSED_CONFIG and node.old_files() == before
    node.refuses(f"{SETUP} {NEW} --adopt", "regha already runs this registry")


def test_an_unsafe_takeover_is_refused(node):
    node.start_old()
    node.refuses(f"{SETUP},{SECOND} --adopt", "name a storage for all nodes")
    node.refuses(f"{SETUP},{SECOND} --adopt --create-store /var/lib/garage", "three or more machines")
    node.refuses(f"setup --adopt --move {NEW}", "cannot be combined")
    for line in (
        "Environment=REGISTRY_AUTH=htpasswd",
        "EnvironmentFiles=/etc/default/registry (ignore_errors=no)",
        "ExecStart={ argv[]=/usr/bin/docker-registry serve /etc/other.yml ; }",
    ):
        node.shell(f"echo '{line}' >/run/test/properties")
        node.refuses(f"{SETUP} --adopt", "has its own environment or configuration file")
    node.shell("rm /run/test/properties")
    node.write(CONFIG, OPEN_CONFIG.replace(":5000", "127.0.0.1:5000"))
    assert "nothing answers at the VIP without your own proxy" in node.ctl(f"{SETUP} --adopt --dry-run")
    node.write(CONFIG, f"{OPEN_CONFIG}auth:\n  htpasswd:\n    realm: old\n    path: /etc/docker/registry\n")
    node.refuses(f"{SETUP.replace(' --recommended', '')} --adopt", "would become open to all")
    node.shell("mv /run/test/old.pid /run/test/other.pid")
    node.refuses(f"{SETUP} --adopt", "listens on port 5000; stop it first")
    assert not node.exists(KEPT)


def test_a_registry_on_loopback_is_reported(node):
    node.ctl(f"{SETUP.replace('--recommended', '--shared-config')} {NEW}")
    config = node.read(CONFIG)
    for host in ("0.0.0.0", "127.0.0.1"):
        node.write(CONFIG, re.sub("addr: .*", f"addr: {host}:5000", config))
        node.shell("rm -r /etc/regha/shared; mkdir -p /run/regha")
        node.shell("regha-admin init")
        node.ctl("setup --check-node")
        node.shell("grep -rq 'not at the VIP' /run/regha", fails=host == "0.0.0.0")
        assert keeps_clients_out(node) == (host == "127.0.0.1")


@pytest.mark.long
def test_an_empty_tag_is_named_and_can_be_deleted(node):
    node.start_old()
    node.push("empty")
    tag = f"{OLD}/docker/registry/v2/repositories/app/_manifests/tags/empty"
    node.shell(f": >{tag}/current/link; touch /run/test/starts-regha")
    output = node.ctl(f"{SETUP} --adopt {NEW} --dry-run")
    assert "app:empty" in output and "the move would fail" in output, output
    before = node.old_files() - set(node.shell(f"find {tag} -type f -exec sha256sum {{}} +").splitlines())
    assert "gc --delete-tag" in node.ctl(f"{SETUP} --adopt {NEW}", fails=True)
    node.ctl("gc --delete-tag app:empty --grace 1s")
    assert not node.exists(tag)
    check_moved(node, node.ctl(f"{SETUP} --adopt {NEW}"), before)


def test_a_terminal_gets_the_offer(node):
    node.start_old(OPEN_CONFIG)
    line = f"setup --address {ADDRESS} --nodes {NODE}"
    answers = ("Import them", ""), ("Name that", ""), ("Users file", ""), ("Let anyone", "y")
    assert "Adopt will:" in node.converse(f"{line} {NEW}", *answers)
    output = node.converse(f"{line} --adopt", ("Share the configuration", "n"))
    assert "adopt this machine's registry" in output and "Use TLS" not in output and "login?" not in output, output
    answers = ("Import them", "n"), ("port 443", ""), ("Name that", ""), ("Daily backup", "")
    output = node.converse(f"{line} {NEW} --recommended", *answers)
    assert f"import {OLD}" in output and "adopt this" not in output, output
    node.pull("v1")


def test_a_reset_undoes_the_takeover(node):
    node.start_old()
    before = node.old_files()
    result = json.loads(node.ctl(f"{SETUP},{SECOND} {NEW} --adopt --json 2>/dev/null"))
    assert result["move_pending"] and result["token"] and not {"password", "draft"} & set(result), result
    config = node.read(CONFIG)
    assert OLD in config and "realm: old" in config and "/etc/ssl" not in config, config
    assert node.read("/etc/docker/registry/tls.crt") == node.read("/etc/ssl/own.crt")
    assert node.read(HTPASSWD).startswith(USERS + "regha-probe:") and "daily_at" not in node.read(CONF)
    node.refuses("setup --yes --adopt", "repeat the storage's options")
    output = node.ctl("reset --yes")
    assert "put back" in output and "enable --now docker-registry" in output, output
    assert (node.read(CONFIG), node.read(HTPASSWD), node.old_files()) == (CLOSED_CONFIG, USERS, before)
    assert not node.exists(MARKER) and node.shell(f"cat {KEPT}{CONFIG}") == CLOSED_CONFIG


def test_config_yml_is_replaced_after_the_files_that_it_names(node):
    node.start_old()
    libc, moved_to = ctypes.CDLL(None), 0x80
    with open(libc.inotify_init1(os.O_NONBLOCK), "rb") as events:
        assert libc.inotify_add_watch(events.fileno(), bytes(node.folder / "etc/docker/registry"), moved_to) > 0
        node.ctl(f"{SETUP.replace(' --recommended', '')} --adopt")
        names = re.findall(rb"htpasswd|tls\.crt|tls\.key|config\.yml", events.read())
    assert len(names) == 4 and names[-1] == b"config.yml", names


def test_the_owner_of_a_needed_port_is_named(node):
    def occupy(port):
        node.stop()
        program = f"import signal, socket; server = socket.create_server(('', {port})); signal.pause()"
        pid = node.shell(f'/usr/bin/python3 -c "{program}" >/dev/null 2>&1 & echo $! | tee /run/test/other.pid').strip()
        wait_for("the other program", lambda: node.shell(f"ss -Hltn sport {port}"), 30)
        return f"port {port} is in use by python3 (pid {pid}"

    for port in (9652, 9651, 5000):
        owner = occupy(port)
        node.refuses(f"{SETUP} {NEW}", owner)
        assert not node.exists("/var/lib/images")
    node.ctl(f"{SETUP.replace(' --recommended', '')} {NEW} --port 5001")
    node.refuses("setup --yes --port 5000", owner)
    node.shell("rm -r /run/systemd")
    assert f"Warning: {owner}" in node.ctl("setup --yes --port 5000")


def test_a_reset_undoes_an_adoption_that_kept_its_storage(node):
    users = "/etc/docker/registry/users"
    config = CLOSED_CONFIG.replace(HTPASSWD, users)
    node.write(users, USERS)
    node.start_old(config)
    node.ctl(f"{SETUP} --adopt")
    regha_conf = node.read(CONF)
    assert "regha-probe" in node.read(users) and "put back" in node.ctl("reset --yes")
    assert (node.read(CONFIG), node.read(users)) == (config, USERS)
    node.write(CONF, regha_conf)
    assert "put back" not in node.ctl("reset --dry-run"), "a later cluster would get the old users"
    node.shell(f"rm {CONF}")
    node.ctl(f"{SETUP} --adopt")
    assert "put back" in node.ctl("reset --dry-run")
    node.write(CONFIG, node.read(CONFIG).replace(OLD, "/var/lib/images"))
    assert "put back" not in node.ctl("reset --dry-run")


def test_links_to_certbots_files_are_copied(node):
    archive, directory = "/etc/letsencrypt/archive/site", "/etc/docker/registry"
    for name in ("site", "tls"):
        node.reset()
        for kind in ("crt", "key"):
            node.shell(f"install -D -o docker-registry own.{kind} {archive}/{kind}1.pem")
            node.shell(f"ln -s {archive}/{kind}1.pem {directory}/{name}.{kind}")
        node.start_old(CLOSED_CONFIG.replace("/etc/ssl/own", f"{directory}/{name}"))
        assert "after each renewal" in node.ctl(f"{SETUP} --adopt")
        assert node.shell(f"stat -c %A {directory}/tls.key") == "-rw-r-----\n"
        assert node.read(f"{directory}/tls.crt") == node.read(f"{archive}/crt1.pem")
        node.ctl("reset --yes")
        assert node.shell(f"readlink {directory}/{name}.key") == f"{archive}/key1.pem\n"


def test_one_machine_moves_its_images_before_it_grows(node):
    node.ctl(f"{SETUP} {NEW}")
    # The test's /var/lib can be any file system, but a missing directory is on the root's.
    node.write(CONFIG, node.read(CONFIG).replace("/var/lib/images", "/regha-images"))
    output = node.shell(f"script -qec 'reghactl node add n2 {SECOND}' /dev/null </dev/null || echo status $?")
    assert "first run `reghactl store move`" in output and "Warning" in output and "not running" in output, output
    node.refuses(f"node add n2 {SECOND} </dev/null", "Warning: the images are on this node's own disk")
    node.refuses(f"node add n2 {SECOND} --force", "not running")


@pytest.mark.long
def test_one_machine_keeps_its_directory(node):
    node.start_old()
    node.shell("touch /run/test/starts-regha")
    assert "admins: alice\n" in node.ctl(f"{SETUP} --adopt")
    node.pull("v1")
    assert "Nothing to change" in node.ctl(f"{SETUP} --adopt") and "token" not in node.read(CONFIG)
    node.refuses(f"{SETUP} --adopt {NEW}", "store move` changes its storage")
    assert "admins: alice\n" in node.ctl("setup --recommended --dry-run")


def check_moved(node, output, before):
    assert "The registry is adopted" in output and not node.exists(MARKER), output
    assert before <= node.old_files() and node.shell(f"cat {KEPT}{CONFIG}") == CLOSED_CONFIG
    node.shell(f"mv {OLD}/docker /var/lib/unused")
    node.pull("v1")
    node.push("v2")
    assert "daily_at" in node.read(CONF) and not node.exists(f"{OLD}/docker/registry/v2/repositories/app")


@pytest.mark.long
def test_a_killed_adoption_is_finished_by_repeating_it(node):
    def prepare():
        node.reset()
        node.start_old()
        node.shell("touch /run/test/starts-regha")
        return node.old_files()

    before = prepare()
    check_moved(node, node.ctl(f"{SETUP} --adopt {NEW}"), before)
    calls = node.shell("cat /run/test/calls").splitlines()
    changes = [number for number, call in enumerate(calls, 1) if call.startswith(("daemon-", "disable", "enable"))]
    assert len(changes) >= 4, calls
    for number in changes:
        before = prepare()
        node.shell(f"echo {number} >/run/test/kill-at")
        node.ctl(f"{SETUP} --adopt {NEW}", fails=True)
        check_moved(node, node.ctl(f"{SETUP} --adopt {NEW}"), before)
        print(f"  killed at systemctl {calls[number - 1]}", flush=True)


@pytest.mark.long
def test_the_images_move_to_a_bucket_and_from_one(node):
    node.shell("echo 127.0.0.1 localhost >/etc/hosts")
    node.start_minio(minio.require())
    node.start_old()
    node.shell("touch /run/test/starts-regha")
    before = node.old_files()
    check_moved(node, node.ctl(f"{SETUP} --adopt --access-key {KEY} --secret-file secret"), before)

    config = node.read(CONFIG).replace("/etc/docker/registry/tls.", "/etc/ssl/own.")
    node.reset()
    node.start_old(config, pushes=False)
    node.shell("touch /run/test/starts-regha")
    assert "has images" not in node.ctl(f"{SETUP} --dry-run")
    node.refuses(f"{SETUP} {NEW}", "serves images from s3://registry/")
    node.ctl(f"{SETUP} --adopt {NEW}")
    node.server.stop()
    node.pull("v2")
