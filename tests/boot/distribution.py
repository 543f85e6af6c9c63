# SPDX-License-Identifier: GPL-2.0-or-later
"""Gives a booted machine the registry that REGHA_LAB_REGISTRY selects. The usual root already has Debian's 2.8."""

import shutil

import registry
from boot.nspawn_machine import Machine

SELECTED = registry.Registry()
DROP_IN = f"""[Service]
Environment=OTEL_TRACES_EXPORTER=none
ExecStart=
ExecStart={SELECTED.path} serve {registry.PATH}
"""


def install(machine: Machine) -> None:
    if SELECTED.version == 2:
        return
    copy = machine.root / "root/distribution.deb"
    shutil.copy(registry.package(), copy)
    machine.run("dpkg", "--install", f"/root/{copy.name}", seconds=600)
    copy.unlink()


def use_in_debian_unit(machine: Machine) -> None:
    """Makes docker-registry.service run the same program as the cluster with which a benchmark compares it."""
    machine.write("/etc/systemd/system/docker-registry.service.d/program.conf", DROP_IN)
    machine.run("systemctl", "unmask", "docker-registry")
    machine.run("systemctl", "daemon-reload")
