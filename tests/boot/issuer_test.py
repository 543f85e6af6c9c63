# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-issuer in the sandbox of its unit, which must allow TLS and the children that hash passwords."""

import subprocess

import pytest

from boot import run
from waiting import wait_for

CONFIG = run.SELECTED_CONFIG.replace(',\n          { name = "n2"; address = "10.77.0.12"; }', "")


@pytest.mark.long
def test_issuer():
    def ask(login="alice:chosen password"):
        words = [
            "curl",
            "-sk",
            "-m",
            "30",
            "-o",
            "/dev/null",
            "-w",
            "%{http_code}",
            "-u",
            login,
            f"https://{run.VIP}:5002/token?scope=repository:team/app:push",
        ]
        command = ["ip", "netns", "exec", machine.client, *words]
        return subprocess.run(command, capture_output=True, text=True, check=False).stdout

    with run.booted(CONFIG) as machine:
        run.it_is_installed(machine)
        run.units_are_well_formed(machine)
        run.sandboxes_are_tight(machine)
        run.all_start(machine)
        machine.run(
            "sh",
            "-ec",
            "reghactl certificate install --own-ca; reghactl user enable-roles; "
            "echo chosen password | reghactl user add alice --role push --password-stdin",
            seconds=300,
        )
        wait_for("a token", lambda: ask() == "200", 60, 0.1)
        line = "adopted:{ADOPTED}$apr1$Zr3kQ9xa$dOt5GPvxdnd25BbUHDl5Z0"
        machine.run("sh", "-ec", f"echo '{line}' >>/etc/regha/htpasswd; reghactl bundle publish", seconds=300)
        wait_for("a token for the apr1 password", lambda: ask("adopted:secret") == "200", 60, 0.1)
        before = machine.pid("regha-issuer")
        machine.run("systemctl", "kill", "--signal=KILL", "regha-issuer")
        assert "200" in (ask(), ask())
        assert machine.pid("regha-issuer") != before
        wait_for(
            "the grant in the journal",
            lambda: any(
                (entry.get("REGHA_USER"), entry.get("REGHA_REPOSITORY")) == ("alice", "team/app")
                for entry in machine.journal("-t", "regha-issuer")
            ),
            30,
            0.1,
        )
        run.stop_leaves_nothing(machine)
        return "; ".join(machine.notes)
