# SPDX-License-Identifier: GPL-2.0-or-later
"""reghactl gc under the units, in a folder, as regha-gc(8) says."""
import pytest

from boot import run
from boot.nspawn_machine import Machine
from boot.run import expect
from waiting import wait_for

TREE, DIGEST = "/var/lib/docker-registry/docker/registry/v2", "a" * 64
FILES = f"{TREE}/blobs/sha256/aa/{DIGEST}/data", f"{TREE}/repositories/r/_layers/sha256/{DIGEST}/link"
CONFIG = f'nodes = ( {{ name = "n1"; address = "{Machine.ADDRESS}"; }} );\n' + run.SELECTED_CONFIG[run.SELECTED_CONFIG.index("virtual_routers"):]
CONFIG = CONFIG.replace("config = ", 'gc = { settle = "1s"; keep_deleted = "0s"; }; config = ', 1)
DROP_IN = "/etc/systemd/system/regha-launcher.service.d"


def garbage_is_collected(machine):
    def says(words):
        machine.notes[:] = [machine.output("sh", "-c", "reghactl gc 2>&1")[1].strip()]
        return words in machine.notes[0]

    for path in FILES:
        machine.run("runuser", "-u", "docker-registry", "--", "sh", "-c", f"mkdir -p $(dirname {path}) && touch -d yesterday {path}")
    wait_for("the advice", lambda: says("ReadWritePaths="), every=1)
    machine.run("mkdir", "-p", DROP_IN)
    machine.run("sh", "-c", f"printf '[Service]\\nReadWritePaths=-/var/lib/docker-registry\\n' > {DROP_IN}/gc.conf")
    machine.run("systemctl", "daemon-reload")
    machine.run("systemctl", "restart", "regha-launcher")
    before = run.registry_pid(machine)
    wait_for("a collection", lambda: says("freed 0 B in 1 blob"), every=1)
    run.wait_serving(machine)
    expect(all(machine.status("test", "-e", path) != 0 for path in FILES), "the garbage is there")
    expect(run.registry_pid(machine) == before, "the registry has restarted")


@pytest.fixture(scope="module")
def machine():
    with run.booted(CONFIG, run.REGISTRY.replace('":5000"', '":5000", draintimeout: 5s')) as machine:
        yield machine


@pytest.mark.long
@pytest.mark.steps
@pytest.mark.parametrize("case", [run.it_is_installed, run.all_start, garbage_is_collected])
def test_collect(machine, case):
    return run.run_case(case, machine)
