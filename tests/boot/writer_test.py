# SPDX-License-Identifier: GPL-2.0-or-later
"""The root writer works inside the sandbox of regha-sync.service, and clients do not notice its restarts of reghad.

Needs root; the build is in $REGHA_BUILD, by default build/ of this tree."""
import contextlib
import shutil

import pytest

from boot.asker import Asker
from boot.nspawn_machine import Lan, Machine
from boot.run import VIP, expect, has_address, say
from boot.shutdown import ADDRESSES, CLIENT, start
from waiting import wait_for


def append(machine, path, text):
    machine.write(path, (machine.root / path.lstrip("/")).read_text() + text)


def opt_in(first, second):
    wait_for("a bundle", lambda: "confirmed" in first.output("reghactl", "show", "bundle")[1], 60, 0.3)
    first.run("/usr/lib/regha/regha-admin", "init")
    shutil.copytree(first.root / "etc/regha/shared", second.root / "etc/regha/shared")
    second.run("systemctl", "reload", "reghad")
    wait_for("the first generation", lambda: '"n1":true,"n2":true' in first.output(
        "reghactl", "bundle", "admin", "status")[1], 60, 0.3)


def change_everything(undo):
    lan = Lan(undo, CLIENT)
    machines = [Machine(say, None, lan, address) for address in ADDRESSES]
    for machine in machines:
        undo.callback(machine.close)
        start(machine)
    active = wait_for("an Active node", lambda: next(filter(has_address, machines), None), 60, 0.2)
    other = next(machine for machine in machines if machine is not active)
    wait_for("the registry", lambda: active.status("reghactl", "wait", "0s", "ready", "registry") == 0, 60, 0.2)
    opt_in(active, other)
    client = Asker(undo, lan.name, VIP)
    other.write("/etc/regha/credentials/puller", "user:password\n", 0o600)
    append(other, "/etc/regha/registry.yml", "# changed\n")
    other.run("reghactl", "apply", seconds=180)
    expect(active.run("cat", f"/proc/{active.show('reghad', 'MainPID')}/root/run/credentials/reghad.service/probe_puller")
           == "user:password\n", "reghad did not get the new credential")
    append(active, "/etc/regha/regha.conf", "policy = { forg")
    other.run("env", "SUDO_USER=carol", "reghactl", "key", "rotate", seconds=300)  # Restarts reghad on both nodes.
    expect(active.run("cat", "/etc/regha/regha.conf").endswith("forg"), "the unfinished edit is gone")
    active.run("rm", "/run/regha/applied.conf")  # As after a reboot.
    active.run("systemctl", "restart", "reghad")
    active.run("reghactl", "apply", "--discard", seconds=180)
    for machine in machines:
        wait_for("the audit record", lambda machine=machine: "key rotate" in machine.run(
            "journalctl", "MESSAGE_ID=6d448ee0ddd5c34c22607e92c2fe38b1", "REGHA_USER=carol"), 30, 0.5)
    keys = {machine.run("cat", "/etc/regha/cluster.key") for machine in machines}
    expect(len(keys) == 1 and "6b6b" not in keys.pop(), "the nodes do not have one new key")
    figures = client.lost_nothing()
    for machine in machines:
        wait_for("the writer to end", lambda machine=machine: machine.show("regha-sync", "ActiveState") == "inactive")
        wait_for("health", lambda machine=machine: machine.status("reghactl", "nagios") == 0, 30, 0.5)
    expect(has_address(active), "the VIP has moved")
    score = active.output("systemd-analyze", "security", "--no-pager", "regha-sync.service")[1].splitlines()[-1]
    return f"{figures}; {score.partition(': ')[2].split()[0]} by systemd-analyze security"


@pytest.mark.long
def test_change_everything():
    with contextlib.ExitStack() as undo:
        return change_everything(undo)
