# SPDX-License-Identifier: GPL-2.0-or-later
"""Setup's checks, drafts and reset on one machine, whose systemctl starts nothing.

Most cases are long, because each setup waits some seconds for reghad.
"""

import json
import os
import pty
import re
import subprocess

import pytest

import minio
from base_machine import ENVIRONMENT, PATH
from supervisord.setup.nodes import NAME, Node
from supervisord.setup.stage import ADDRESS, KEY, NODE, hear, open_stage

pytestmark = [pytest.mark.root, pytest.mark.sanitized]

CONF, RECORD, MARK = "/etc/regha/regha.conf", "/etc/regha/local/draft.json", "/var/lib/regha/draft"
SECOND, THIRD = "192.0.2.12", "192.0.2.13"
SETUP = f"setup --yes --address {ADDRESS} --folder /var/lib/images"
DRAFT = f"{SETUP} --nodes {NODE},{SECOND}"
CORRECTION = f"setup --yes --nodes {NODE},{THIRD}"
GARAGE_TOML = 'metadata_dir = "/var/lib/garage/meta"\nreplication_factor = 3\n'
BLOB = f"/var/lib/images/docker/registry/v2/blobs/sha256/aa/{'a' * 64}/data"


class FirstNode(Node):
    def begin(self):
        super().begin()
        for name in ("systemctl", "systemd-tmpfiles"):
            (self.folder / "sbin" / name).write_text('#!/bin/sh\ncase "$*" in *firewalld*) exit 1 ;; esac\n')
            (self.folder / "sbin" / name).chmod(0o755)
        for address in (ADDRESS, "192.0.2.101", SECOND, THIRD):  # A connection then fails without a timeout.
            self.shell(f"ip route add unreachable {address}")

    def ctl(self, line, fails=False):
        return self.shell(f"PATH=$PWD/sbin:$PATH reghactl {line} </dev/null", fails)

    def converse(self, line, dialogue, ending):
        """Answers each question of `dialogue` on a terminal, and returns the output up to `ending`."""
        master, terminal = pty.openpty()
        words = self.machine.enter("reghactl", *line.replace(" --yes", "").split())
        environment = {**ENVIRONMENT, "PATH": f"{self.folder}/sbin:{PATH}"}
        process = subprocess.Popen(words, stdin=terminal, stdout=terminal, stderr=terminal, env=environment)
        os.close(terminal)
        output = ""
        for question, answer in dialogue.items():
            output += hear(master, "", question)
            os.write(master, f"{answer}\n".encode())
        output += hear(master, "", ending)
        os.write(master, b"n\n")  # Declines the join over ssh.
        assert process.wait(120) == 0, output
        os.close(master)
        return output

    def reset(self):
        super().reset()
        self.shell(f"find {self.folder}/state -mindepth 1 -delete; mkdir -p /run/systemd/system")
        self.shell("echo 'hosts: files' >/etc/nsswitch.conf")


@pytest.fixture(scope="module")
def shared_node(build):
    with open_stage(FirstNode) as node:
        yield node


def test_images_end_a_draft_and_a_reset_deletes_nothing(node):
    assert "Nothing to reset" in node.ctl("reset")
    node.ctl(DRAFT)
    node.shell(f"install -D {CONF} {BLOB}")
    node.refuses(CORRECTION, "the storage has images")
    before, images = node.contents(), node.shell("find /var/lib/images -ls")
    node.refuses("setup reset --yes", "unexpected argument")
    output = node.refuses("reset", "nothing was changed")
    assert "n2 does not answer" in output and "node remove n1" in output, output
    assert "Reset would" in node.ctl("reset --dry-run") and node.contents() == before
    target = json.loads(node.ctl("-j reset --yes 2>/dev/null"))["files"]
    moved = node.folder / "state" / target.removeprefix("/var/lib/")
    assert moved.stat().st_mode & 0o777 == 0o700 and node.shell("find /var/lib/images -ls") == images
    assert node.shell("find /etc/regha /etc/docker/registry /var/lib/regha -type f") == ""
    for path in before.keys() - node.contents().keys():
        assert (moved / path.relative_to(node.folder)).read_bytes() == before[path]
    assert "shown only now" in node.ctl(SETUP)
    node.shell("echo damaged >/etc/regha/shared/state")
    node.refuses("reset --yes", "--force")
    node.ctl("reset --yes --force")
    assert "Nothing to reset" in node.ctl("reset")


@pytest.mark.long
def test_nodes_are_resolved_and_checked(node):
    node.shell(f"printf '127.0.1.1 one\\n{SECOND} two.example.org\\n' >/etc/hosts")
    for wrong, cause in (
        ("three", "three does not resolve"),
        ("192.0.12", "must be an IP address or a host name"),
        (NODE, "two nodes have the address"),
    ):
        node.refuses(f"{SETUP} --nodes one,{wrong}", cause)
    assert "is not in any subnet" in node.ctl(f"{SETUP} --dry-run --nodes one,198.51.100.12")
    output = node.ctl(f"{SETUP} --nodes one,two.example.org")
    assert f"one ({NODE}), two ({SECOND})" in output and f"two ({SECOND}) does not answer" in output, output
    assert f'"{SECOND}"' in node.read(CONF)
    assert "start it over" not in node.ctl(f"{SETUP}/ --nodes two.example.org,one")


@pytest.mark.long
def test_the_plan_is_short_and_ends_with_the_next_step(node):
    output = node.ctl(f"{SETUP} 2>/dev/null")
    plan = output.partition("Setup will:\n")[2].partition("With --verbose")[0]
    assert 0 < len(plan.splitlines()) <= 12 and "/etc" not in plan, output
    assert "To grow" in output and output.splitlines()[-1].startswith("Next: "), output
    node.reset()
    assert f"add {CONF}" in node.ctl(f"{SETUP} --verbose")


@pytest.mark.long
def test_blanks_around_an_answer_are_ignored(node):
    dialogue = {"all nodes": f"{NODE}\t", "clients use": f" {ADDRESS} ", "port 443": " "}
    dialogue |= {"Name that": " ", "backup": " ", "Make": "y "}
    node.converse("setup --recommended --folder /var/lib/images", dialogue, "Next:")
    assert f'"{ADDRESS}"' in node.read(CONF)


@pytest.mark.long
def test_the_node_proxy_is_offered_and_survives_a_correction(node):
    node.refuses(f"{DRAFT} --no-tls --node-proxy", "cannot be combined")
    node.shell("mkdir /run/top; touch /run/top/nginx; mount -t overlay -o lowerdir=/run/top:/usr/sbin x /usr/sbin")
    node.shell("mount --bind /run/top/nginx /usr/sbin/nginx")
    node.shell("printf '#!/bin/sh\\n' >sbin/apt-get; chmod +x sbin/apt-get")
    assert "install nginx" in node.ctl(f"{DRAFT} --node-proxy", fails=True)
    node.reset()
    node.shell("""echo 'case $* in *nginx) chmod +x /run/top/nginx; esac' >>sbin/apt-get""")
    dialogue = dict.fromkeys(("Use TLS", "a login", "first user"), "")
    dialogue |= {"port 443": "y", "Name that": NAME, "Daily backup": "", "Make these": "y"}
    assert "install the package nginx" in node.converse(DRAFT, dialogue, "Next:")
    node.shell("mkdir -p /etc/regha/local; cd /etc/regha/local; touch ufw-rules other")
    node.ctl(CORRECTION)
    assert node.shell("ls /etc/regha/local").split() == ["draft.json", "ufw-rules"]
    assert node.realm().startswith(f"https://{NAME}/")
    node.shell("umount -l /usr/sbin")


@pytest.mark.long
def test_a_password_is_kept_until_it_is_shown(node):
    node.ctl(f"{DRAFT} --json >/dev/full", fails=True)
    assert "shown only now" not in node.ctl("setup --dry-run")
    password = re.search(r"of admin is shown only now:\s+(\S+)", node.ctl("setup --yes"))[1]
    assert "shown only now" not in node.ctl("setup --yes")
    node.shell(f"grep -rF -e {password} /etc/regha /var/lib", fails=True)
    node.shell("printf admin:replaced >/etc/regha/.unshown-password")
    assert "shown only now" not in node.ctl("setup --yes")


@pytest.mark.long
def test_a_correction_keeps_the_other_answers(node):
    node.ctl(f"{DRAFT} --port 5001 --login me --public-name wrong.example.org")
    before = node.contents()
    assert "would start it over" in node.ctl(f"{CORRECTION} --dry-run") and node.contents() == before
    node.refuses(CORRECTION.replace(" --yes", ""), "nothing was changed")
    node.refuses("setup --yes --public-name https://a", "DNS name")
    node.refuses("setup --yes --address 198.51.100.1", "not in any subnet")
    assert "answers are saved" in node.ctl("setup --yes --folder relative", fails=True)
    output = node.ctl(f"{CORRECTION} --folder /var/lib/images --address 192.0.2.101 --public-name {NAME}")
    assert f"me {NAME}:5001" in output and "password of me" in output and "--join" in output, output
    for text in (THIRD, "192.0.2.101", "daily_at"):
        assert text in node.read(CONF), text


def test_a_correction_finds_a_moved_certificate(node):
    node.issue(f"IP:{ADDRESS}")
    node.shell("mkdir /etc/regha; cp own.crt own.key /etc/regha")
    node.ctl(f"{DRAFT} --certificate /etc/regha/own.crt --certificate-key /etc/regha/own.key")
    node.ctl(CORRECTION)
    assert THIRD in node.read(CONF) and node.read("/etc/docker/registry/tls.crt") == node.read("own.crt")


@pytest.mark.long
def test_a_correction_takes_over_only_the_backup_of_its_draft(node):
    dialogue = {"port 443": "", "Daily backup": "/run/backup/", "Make these": "y"}
    node.shell("mkdir /run/backup")
    line = f"{DRAFT} --recommended --public-name {NAME}"
    assert "recovery key outside" in node.converse(line, dialogue, "Next:")
    node.ctl("backup --confirm")  # The storage is empty.
    assert "answers are saved" in node.ctl("setup --yes --folder relative", fails=True)
    output = node.ctl(f"{CORRECTION} --folder /var/lib/images")
    assert "recovery key outside" in output and '"/run/backup"' in node.read(CONF), output
    node.ctl("backup --confirm")
    node.ctl("reset --yes")
    assert "snapshots of another cluster" in node.converse(line, dialogue, "Next:")
    assert "snapshots of another cluster" in node.ctl(CORRECTION)


@pytest.mark.long
def test_only_a_proven_draft_starts_over(node):
    node.ctl(DRAFT)
    node.shell("mv /var/lib/images/docker /var/lib/unmounted")
    node.refuses(CORRECTION, "cannot be checked")
    node.shell(f"mv /var/lib/unmounted /var/lib/images/docker; mv {MARK} mark")
    node.refuses(CORRECTION, "reghactl node")
    node.shell(f"mv mark {MARK}")
    record = json.loads(node.read(RECORD))
    for damaged in ([], record | {"port": 1}, record | {"port": "1" * 9}, record | {"dns-names": [None]}):
        (node.folder / RECORD[1:]).write_text(json.dumps(damaged))
        node.refuses(CORRECTION, "is damaged")


@pytest.mark.long
def test_a_garage_that_was_taken_over_stays(node):
    node.ctl(SETUP)
    (node.folder / "etc/garage.toml").write_text('# Written by reghactl setup.\n' + GARAGE_TOML)
    assert "Garage" not in node.ctl("reset --yes") and "Nothing to reset" in node.ctl("reset --yes")
    assert node.read("/etc/garage.toml") == GARAGE_TOML
    node.shell("rm /etc/garage.toml")


@pytest.mark.long
def test_a_reset_moves_what_a_purge_has_kept(node):
    node.ctl(SETUP)
    node.shell("find /etc/regha /var/lib/regha -mindepth 1 -delete")
    node.refuses(SETUP, "run `reghactl reset`")
    node.ctl("reset --yes")
    assert "shown only now" in node.ctl(SETUP)


@pytest.mark.long
def test_a_bucket_is_checked_for_images(node):
    node.shell("echo 127.0.0.1 localhost >/etc/hosts")
    node.start_minio(minio.require())
    node.ctl(DRAFT)
    assert "start it over" in node.ctl(f"setup --yes --access-key {KEY} --secret-file secret")
    assert "start it over" not in node.ctl(f"setup --yes --access-key {KEY} --secret-file secret")
    assert "in the bucket registry" in node.ctl(CORRECTION) and THIRD in node.read(CONF)
    url = BLOB.replace("/var/lib/images", "http://127.0.0.1:9000/registry")
    signing = f'--aws-sigv4 aws:amz:us-east-1:s3 -u "{KEY}:$(cat secret)" -H "x-amz-content-sha256: UNSIGNED-PAYLOAD"'
    node.shell(f"curl -sSf {signing} -T {CONF} {url}")
    node.refuses(f"setup --yes --nodes {NODE},{SECOND}", "the storage has images")
    node.server.stop()


def test_debian_13s_example_is_no_login(node):
    config, users = "/etc/docker/registry/config.yml", "/etc/docker/registry/htpasswd"
    example = (
        "version: 0.1\nstorage:\n  filesystem:\n    rootdirectory: /var/lib/docker-registry\nhttp:\n  addr: :5000\n"
        f"auth:\n  htpasswd:\n    realm: basic-realm\n    path: {users}\n"
    )
    node.shell(f"echo '{example}' >{config}; install -m 644 /dev/null {users}")
    assert "shown only now" in node.ctl(DRAFT)
    assert "basic-realm" not in node.read(config)
    assert node.shell(f"find {users} -perm /o=r") == "", "anyone can read the password hashes"
