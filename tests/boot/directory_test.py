# SPDX-License-Identifier: GPL-2.0-or-later
"""`reghactl setup --folder` under systemd. One machine, or two that mount one directory, as with NFS."""
import contextlib
import json
import os
import re
import shlex
import tempfile

import pytest

from boot import distribution
from boot.nspawn_machine import Lan, Machine
from boot.run import expect, run_case, say
from paths import BUILD
from processes import run
from waiting import wait_for

ADDRESSES, VIP = ("10.77.0.11", "10.77.0.12"), "10.77.0.100"
MOUNT_POINT = "/home/file server"  # the units' sandboxes make /home read-only
DIRECTORY, DIGEST = f"{MOUNT_POINT}/images", "a" * 64
GARBAGE = f"{DIRECTORY}/docker/registry/v2/blobs/sha256/aa/{DIGEST}/data"


def setup(machine, *options):
    return machine.output("reghactl", "setup", "--yes", "--open", "--no-tls", "--address", VIP, *options, seconds=240)


def mount(machine):
    machine.run("mount", "--bind", "/export", MOUNT_POINT)


def probe_image_status(machine, host=VIP):
    return run("ip", "netns", "exec", machine.client, "sh", "-c", "curl -sm 5 -o /dev/null -w '%{http_code}' -H 'Accept: "
               "application/vnd.oci.image.manifest.v1+json, application/vnd.docker.distribution.manifest.v2+json' "
               f"http://{host}:5000/v2/regha/any/manifests/latest || true")


def bad_directories_are_refused(machine):
    machine.run("mkdir", "/srv/of-root")
    for options, cause in ((["/srv/of-root"], "docker-registry (UID"), (["images"], "absolute"), (["/var/tmp/images"], "/var/tmp"),
                           (["/mnt/absent/images"], "mounted?"), (["/root/images"], "cannot write"), (["/srv/100%"], "must not contain"),
                           ([DIRECTORY, "--bucket", "images"], "--folder")):
        status, output = setup(machine, "--folder", *options)
        expect(status != 0 and cause in output, f"{options}: status {status}: {output}")
    status, output = setup(machine, "--folder", DIRECTORY, "--dry-run")
    expect(status == 0 and f"create the directory {DIRECTORY}" in output, output)
    expect(machine.status("sh", "-c", f"test -e /etc/regha/regha.conf -o -e '{DIRECTORY}'") != 0, "a refusal or a dry run changed files")


def one_machine_serves(machine):
    status, output = setup(machine, "--folder", DIRECTORY + "/")
    expect(status == 0 and "The registry answers" in output and "could not" not in output, output)
    expect(probe_image_status(machine) == "200", "the probe's image cannot be read")
    for options in ((), ("--folder", DIRECTORY)):
        expect("Nothing to change" in setup(machine, *options)[1], f"setup {options} changes something again")


def gc_can_delete(machine):
    machine.run("runuser", "-u", "docker-registry", "--", "sh", "-c", 'mkdir -p "${0%/*}" && touch -d yesterday "$0"', GARBAGE)

    def has_collected():
        machine.notes[:] = machine.output("reghactl", "gc", "--keep-deleted", "0", "--confirm")[1].splitlines()[-1:]
        return machine.status("test", "-e", GARBAGE) != 0
    wait_for("gc to delete the blob", has_collected, 90, 1)


def a_missing_mount_keeps_the_registry_down(machine):
    """As after a boot without the mount."""
    machine.run("systemctl", "stop", "reghad", seconds=120)
    machine.run("umount", MOUNT_POINT)
    machine.run("systemctl", "start", "reghad")
    wait_for("the cause in show registries", lambda: "mount" in machine.output("reghactl", "-j", "show", "registries")[1], every=0.2)
    expect(probe_image_status(machine, machine.address) == "000", "the registry runs without its mount")
    mount(machine)
    machine.run("reghactl", "registry", "registry", "restart")
    wait_for("the probe's image", lambda: probe_image_status(machine, machine.address) == "200", 60, 0.2)
    gc_can_delete(machine)


def the_directory_can_change(machine):
    status, output = setup(machine, "--folder", "/srv/images")
    expect(status == 0 and "not copied" in output, output)
    wait_for("the probe's image", lambda: probe_image_status(machine) == "200", 60, 0.2)
    expect(machine.status("test", "-d", "/srv/images/docker/registry/v2/repositories/regha") == 0, "the new directory is unused")
    expect(machine.status("grep", "-r", MOUNT_POINT, "/etc/systemd/system") != 0, "a drop-in still needs the old mount")


def a_node_joins_only_with_the_mount(second):
    first = second.peer
    status, output = setup(first, "--folder", DIRECTORY, "--nodes", " ".join(ADDRESSES))
    expect(status == 0, output)
    join = re.search(r"^ +(reghactl setup --join .*)$", output, re.M)[1]
    second.run("umount", MOUNT_POINT)
    status, output = second.output("bash", "-c", join)
    expect(status != 0 and "mounted?" in output, output)
    mount(second)
    second.run("bash", "-c", join, seconds=120)
    wait_for("both nodes to serve", lambda: [row["state"] for row in json.loads(
        second.run("reghactl", "-j", "show", "shares"))] == ["serves"] * 2, 60, 0.5)
    expect(probe_image_status(second, second.address) == "200", "the second node lacks the probe's image")


def boot(undo, lan, address, export):
    machine = Machine(lambda text: say("   " + text), lan=lan, address=address)
    undo.callback(machine.close)
    machine.options.append(f"--bind={export}:/export")
    machine.open()
    machine.boot()
    distribution.install(machine)
    machine.install(BUILD)
    machine.run("sh", "-c", f"/usr/lib/regha/after-install && mkdir {shlex.quote(MOUNT_POINT)}")
    mount(machine)
    return machine


@contextlib.contextmanager
def machines(count):
    with contextlib.ExitStack() as undo:
        export = undo.enter_context(tempfile.TemporaryDirectory(prefix="regha-export-"))
        os.chmod(export, 0o755)
        lan = Lan(undo, Machine.CLIENT_ADDRESS)
        yield [boot(undo, lan, address, export) for address in ADDRESSES[:count]]


@pytest.mark.steps
class TestOneMachine:
    @pytest.fixture(scope="class")
    def machine(self):
        with machines(1) as (machine,):
            yield machine

    @pytest.mark.parametrize("case", [bad_directories_are_refused, one_machine_serves, gc_can_delete,
                                      a_missing_mount_keeps_the_registry_down, the_directory_can_change])
    def test_one_machine(self, machine, case):
        return run_case(case, machine)


@pytest.mark.long
@pytest.mark.steps
class TestTwoMachines:
    @pytest.fixture(scope="class")
    def machine(self):
        with machines(2) as (first, second):
            second.peer = first
            yield second

    @pytest.mark.parametrize("case", [a_node_joins_only_with_the_mount, gc_can_delete, a_missing_mount_keeps_the_registry_down])
    def test_two_machines(self, machine, case):
        return run_case(case, machine)
