# SPDX-License-Identifier: GPL-2.0-or-later
"""At a shutdown, regha-drain.service moves the clients away before anything that they need is stopped.

Needs root; the build is in $REGHA_BUILD, by default build/ of this tree."""
import json
import os
import signal

from boot.asker import Asker
from boot import distribution
from boot.nspawn_machine import Lan, Machine
from boot.run import REGISTRY, SELECTED_CONFIG, VIP, expect, has_address, say
from paths import BUILD
from processes import run
from waiting import wait_for

ADDRESSES, CLIENT = (Machine.ADDRESS, "10.77.0.12"), "10.77.0.200"
# Only the unit's name matters for the order.
STORAGE_UNIT = "[Unit]\nWants=network.target\nAfter=network.target\n[Service]\nExecStart=/bin/sleep infinity\n"
NEEDED_UNITS = ("minio.service", "network.target", "reghad.service", "regha-vrrp.service", "regha-net.service",
                "regha-launcher.service")


def start(machine):
    machine.open()
    machine.write("/etc/regha/regha.conf", SELECTED_CONFIG)
    machine.write("/etc/regha/registry.yml", REGISTRY.replace('":5000"', '":5000", draintimeout: 5s'))
    machine.write("/etc/regha/cluster.key", "6b" * 32 + "\n", 0o600)
    machine.write("/etc/systemd/system/minio.service", STORAGE_UNIT)
    (machine.root / "var/log/journal").mkdir(exist_ok=True)
    machine.boot()
    distribution.install(machine)
    machine.install(BUILD)
    for command in ("/usr/lib/regha/after-install", "systemctl disable --now docker-registry",
                    "systemctl start minio", "systemctl enable --now reghad regha-drain"):
        machine.run(*command.split())


def stop_events(machine):
    """(unit, has its stop finished) for each message of systemd about a stop job, in order."""
    lines = run("journalctl", f"--directory={machine.root}/var/log/journal", "--output=json", "JOB_TYPE=stop")
    return [(entry["UNIT"], "JOB_RESULT" in entry) for entry in map(json.loads, lines.splitlines())]


def drains_first(undo):
    lan = Lan(undo, CLIENT)
    machines = [Machine(say, None, lan, address) for address in ADDRESSES]
    for machine in machines:
        undo.callback(machine.close)
        start(machine)
    active = wait_for("an Active node", lambda: next(filter(has_address, machines), None), 60, 0.2)
    other = next(machine for machine in machines if machine is not active)
    wait_for("a successor", lambda: active.status("reghactl", "switchover", json.loads(
        active.run("reghactl", "-j", "show", "routers"))[0]["name"], "--dry-run") == 0, 60, 0.5)
    wait_for("the registry", lambda: active.status("reghactl", "wait", "0s", "ready", "registry") == 0, 60, 0.2)
    client = Asker(undo, lan.name, VIP)
    os.kill(active.leader, signal.SIGRTMIN + 4)
    active.nspawn.wait(120)
    events = stop_events(active)
    expect(("regha-drain.service", True) in events, f"regha-drain was not stopped: {events}")
    # The drain itself ends the registry, which finishes that unit's stop job; systemd must not have begun it.
    stopped_early = {unit for unit, is_finished in events[:events.index(("regha-drain.service", True))]
                     if unit in NEEDED_UNITS or (unit.startswith("regha-registry@") and not is_finished)}
    expect(not stopped_early, f"stopped before the drain had finished: {stopped_early}")
    expect(set(NEEDED_UNITS) <= {unit for unit, _ in events}, f"not all units were stopped: {events}")
    log = run("journalctl", f"--directory={active.root}/var/log/journal", "--output=cat", "--identifier=reghactl")
    expect('mode "drained" after' in log and has_address(other), f"the drain failed: {log}")
    return client.lost_nothing()
