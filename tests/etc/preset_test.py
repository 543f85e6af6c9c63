# SPDX-License-Identifier: GPL-2.0-or-later
"""Debian's package keeps a new docker-registry.service disabled, and an existing one enabled."""

import os
import pathlib
import shutil
import subprocess
import tempfile

import pytest

from paths import ROOT

pytestmark = [pytest.mark.plain, pytest.mark.needs("deb-systemd-helper", "systemctl")]

UNIT = "docker-registry.service"


def unpack_regha(root):
    for line in (ROOT / "debian/install").read_text().splitlines():
        source, directory = line.split()
        (root / directory).mkdir(parents=True)
        shutil.copy(ROOT / source, root / directory)


def configure_registry(root):
    """Does what debhelper's postinst does at an installation or an upgrade. It starts only an enabled unit."""
    environment = {"PATH": os.environ["PATH"], "DPKG_ROOT": str(root), "DPKG_MAINTSCRIPT_PACKAGE": "docker-registry"}
    script = f"if deb-systemd-helper --quiet was-enabled {UNIT}; then deb-systemd-helper enable {UNIT}; fi"
    subprocess.run(["sh", "-ec", script], env=environment, check=True)


def is_enabled_after(*steps):
    with tempfile.TemporaryDirectory() as directory:
        root = pathlib.Path(directory)
        for name in ("usr/lib/systemd/system", "usr/bin", "etc/systemd/system"):
            (root / name).mkdir(parents=True)
        for name in ("lib", "bin"):
            (root / name).symlink_to(f"usr/{name}")
        (root / "usr/bin/systemctl").symlink_to(shutil.which("systemctl"))
        (root / "usr/lib/systemd/system" / UNIT).write_text("[Install]\nWantedBy=multi-user.target\n")
        for step in steps:
            step(root)
        return (root / "etc/systemd/system/multi-user.target.wants" / UNIT).is_symlink()


def test_new_unit_stays_disabled():
    assert not is_enabled_after(unpack_regha, configure_registry)
    assert not is_enabled_after(unpack_regha, configure_registry, configure_registry)


def test_existing_unit_stays_enabled():
    assert is_enabled_after(configure_registry, unpack_regha, configure_registry)
