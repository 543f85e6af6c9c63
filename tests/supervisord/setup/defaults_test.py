# SPDX-License-Identifier: GPL-2.0-or-later
"""What the recommended setup writes, and that it survives each configuration recipe of the guides.

One machine is the first of three nodes. A small systemctl starts the real Garage and regha-init.
"""

import itertools
import os
import pty
import re
import subprocess
import time

import pytest

import garage
from base_machine import ENVIRONMENT, PATH
from kept import programs
from paths import ROOT
from supervisord.setup import recipes
from supervisord.setup.recipes import CONFIG_YML, REGHA_CONF
from supervisord.setup.stage import ADDRESS, NODE, Stage, hear, open_stage
from waiting import wait_for

pytestmark = [pytest.mark.root, pytest.mark.plain, pytest.mark.steps]

SYSTEMCTL = """#!/bin/sh
start() {
    touch "/run/$1"
    shift
    setsid "$@" >>/run/units.log 2>&1 </dev/null &
}
for unit; do :; done
case "$*" in
*is-active* | *is-enabled* | cat*) [ -e "/run/$unit" ] ;;
*"restart garage.service") start "$unit" /run/garage server ;;
*"enable --now reghad.service") start "$unit" regha-init ;;
esac
"""
SETUP = (
    f"reghactl setup --recommended --nodes {NODE},192.0.2.12,192.0.2.13 --address {ADDRESS} --dns-name r.example.org "
    "--create-store /var/lib/garage --garage /run/garage"
)
PROTECTIONS = {"gc.daily_at", "store.managed_directory", "backup.every"}
INTENDED_LOSSES = {"backup-missing": {"backup.to", "backup.every"}}
WHOLE_REGISTRY = f'registries = ( {{ config = "{CONFIG_YML}"; }} );'


class Node(Stage):
    def run(self, script, check=True):
        return self.machine.run("sh", "-ec", script, check=check, seconds=120)

    def install(self, garage_program):
        self.run(f"""
            rm -f /etc/default/minio /etc/resolv.conf
            mount -t tmpfs -o mode=755 none /usr/local/lib
            mkdir /usr/local/lib/regha /run/backup
            cp {ROOT}/etc/garage-unit {ROOT}/etc/systemd/garage.service.in /usr/local/lib/regha
            cp {garage_program} /run/garage""")
        if garage.may_be_unpatched():
            self.run(f"touch {garage.UNPATCHED_MARKER}")

    def write(self, files):
        for path, text in files.items():
            (self.folder / path.lstrip("/")).write_text(text)

    def values(self):
        """Validates all files, and returns what regha.conf sets."""
        done = self.run("reghad -t --dump", check=False)
        assert done.returncode == 0, done.stderr
        return programs.values(done.stdout)


@pytest.fixture(scope="module")
def node(build, garage_program):
    with open_stage(Node) as node:
        node.write({"sbin/systemctl": SYSTEMCTL})
        node.install(garage_program)
        yield node


def test_images_stay_out_of_directories_that_a_purge_deletes(node):
    folder_setup = SETUP.partition("--create-store")[0] + "--folder /var/lib/regha"
    for command in (SETUP.replace("/var/lib/garage", "/var/lib/regha/garage"), folder_setup):
        assert "a purge of regha deletes" in node.run(f"PATH={node.folder}/sbin:$PATH {command} --yes", False).stderr


@pytest.mark.parametrize("version", ["v2.5.0", "v2.5.0+regha3"])
def test_no_store_is_created_with_an_unpatched_garage(node, version):
    script = f'#!/bin/sh\n[ "$1" != --version ] || exec echo garage {version}\nexec /run/garage "$@"\n'
    node.write({"sbin/garage": script})
    (node.folder / "sbin/garage").chmod(0o755)
    hide_marker = f"mount -t tmpfs none {os.path.dirname(garage.UNPATCHED_MARKER)}"
    setup = SETUP.replace("/run/garage", f"{node.folder}/sbin/garage")
    done = node.run(f"PATH={node.folder}/sbin:$PATH unshare -m sh -ec '{hide_marker}; {setup} --yes'", False)
    assert done.returncode != 0 and "install Garage 2.5.0+regha4 or later" in done.stderr, done.stderr
    node.run("test ! -e /var/lib/garage")


def test_setup_offers_a_backup(node):
    master, terminal = pty.openpty()
    environment = {**ENVIRONMENT, "PATH": f"{node.folder}/sbin:{PATH}"}
    words = node.machine.enter(*SETUP.split())
    process = subprocess.Popen(words, stdin=terminal, stdout=terminal, stderr=terminal, env=environment)
    os.close(terminal)
    dialogue = {"port 443": "", "Daily backup": "backup", "absolute path": "/var/lib"}
    dialogue |= {"same disk": "/run/backup", "Make these": "y"}
    for question, answer in dialogue.items():
        hear(master, "", question)
        os.write(master, f"{answer}\n".encode())
    output = hear(master, "", "--join")
    os.write(master, b"n\n")  # The other nodes do not exist.
    assert process.wait(120) == 0 and re.search(r"recovery key.*:\s+\S{32}", output), output
    os.close(master)
    assert node.values()["registries[0].backup.to"] == '"/run/backup"'
    node.run("reghactl backup list")


def test_first_collection_is_hours_away(node):
    text = node.read(REGHA_CONF)
    hour = int(re.search(r'daily_at = "(\d+)h";', text)[1])
    assert (hour - time.gmtime().tm_hour) % 24 in (11, 12) and "untagged" not in text, text


def test_own_schedule_can_be_added(node):
    original = node.read(REGHA_CONF)
    for added, expected in (("", ("24h", "5h")), ('offset = "3h";', ("24h", "3h")), ('every = "1h";', ("1h", "0s"))):
        node.write({REGHA_CONF: re.sub("daily_at = .*", f'daily_at = "5h"; {added}', original)})
        dump = node.run("reghad -t --dump").stdout
        assert re.search(r'gc = {.*\s+every = "(\w+)".*\s+offset = "(\w+)"', dump).groups() == expected, dump
    node.write({REGHA_CONF: original})


def test_each_key_has_its_own_line(node):
    lines = node.read(REGHA_CONF).splitlines()
    assert not [line for line in lines if line.count(" = ") > 1 and "address = " not in line], lines


def paste_all(node, markdown):
    """Pastes the recipes of each section into setup's files. Returns those sections."""
    keys = [line.partition(":")[0] for line in node.run("reghad --describe").stdout.splitlines()]
    original, recommended, sections = {path: node.read(path) for path in (REGHA_CONF, CONFIG_YML)}, node.values(), []
    assert {f"registries[0].{key}" for key in PROTECTIONS} <= recommended.keys(), recommended
    for section, snippets in itertools.groupby(recipes.find_snippets(markdown), lambda snippet: snippet.section):
        files, named_keys = dict(original), set()
        for snippet in snippets:
            if changed := recipes.paste(snippet, files, keys):
                files |= changed
                named_keys.add(snippet.code.split()[0])
        if not named_keys:
            continue
        try:
            print(f"  {section}: {' '.join(sorted(named_keys))}", flush=True)
            node.write(files)
            lost = {key.removeprefix("registries[0].") for key, _ in recommended.items() - node.values().items()}
            assert lost == INTENDED_LOSSES.get(section, set()), f"{section} loses {lost}"
            assert re.search("(?m)^auth:", files[CONFIG_YML]) and "  tls:" in files[CONFIG_YML], section
        finally:
            node.write(original)
        sections.append(section)
    return sections


def test_recommended_settings_survive_each_recipe(node):
    sections = paste_all(node, "".join(guide.read_text() for guide in recipes.GUIDES))
    expected = {"Keep only the newest tags", "Add a witness", "Allow a page of another origin", "Without multicast"}
    assert expected <= set(sections)


def test_harmful_recipes_are_found(node):
    errors = {'Add `gc = { grace = "1h"; };`.': "duplicate", f"Set `{WHOLE_REGISTRY}`.": "daily_at"}
    for recipe, error in errors.items():
        with pytest.raises(AssertionError, match=error):
            paste_all(node, f"# Harmful\n\n{recipe}\n")


def test_apply_names_each_lost_protection(node):
    def find_losses(text):
        node.write({REGHA_CONF: text})
        return set(re.findall(r"loses .* \(([\w.]+)", node.run("reghactl apply --dry-run", check=False).stderr))

    original = node.read(REGHA_CONF)
    pasted = re.sub(r"(?ms)^registries = .*?^\} \);", WHOLE_REGISTRY, original)
    assert find_losses(pasted) == PROTECTIONS
    assert find_losses(original.replace("gc = {", 'gc = { keep_deleted = "0s";')) == {"gc.keep_deleted"}
    assert find_losses(original.replace("gc = {", "require_login = false; gc = {")) == {"require_login"}
    assert find_losses(original) == set()
    node.run("rm -r /etc/regha/shared")  # The next test reloads this node's own files.


def test_health_notes_a_schedule_that_is_neither_set_nor_declined(node):
    def wait_for_notes(text, notes):
        node.write({REGHA_CONF: text})
        node.run("reghactl reload")
        pattern = r"note: .*\[(gc-unscheduled|backup-missing)\]"
        wait_for(str(notes), lambda: re.findall(pattern, node.run("reghactl show health", False).stdout) == notes, 30)

    original = node.read(REGHA_CONF)
    without_target = re.sub(r" (to|daily_at) = .*", "", original)
    wait_for_notes(without_target.replace('every = "24h";', ""), ["gc-unscheduled", "backup-missing"])
    wait_for_notes(without_target.replace('"24h"', '"0s"').replace("gc = {", 'gc = { every = "0s";'), [])
    wait_for_notes(original, [])
