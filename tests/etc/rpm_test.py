# SPDX-License-Identifier: GPL-2.0-or-later
"""The package of rpm/regha.spec has every file that is installed, and so that of Debian.

It is made of programs that are built already, with the folders of the RHEL family. rpmbuild itself fails where a
file is installed and not packaged, or the other way round.
"""
import os
import pathlib
import re
import shutil
import tempfile

import pytest

from paths import BUILD, ROOT
from processes import run

pytestmark = [pytest.mark.slow, pytest.mark.plain, pytest.mark.computes]

FOLDERS = {"_unitdir": "system", "_systemdgeneratordir": "system-generators", "_journalcatalogdir": "catalog"}
MACROS = {**{name: f"/usr/lib/systemd/{folder}" for name, folder in FOLDERS.items()}, "dist": "%{nil}",
          "_sysusersdir": "/usr/lib/sysusers.d", "_tmpfilesdir": "/usr/lib/tmpfiles.d", "_sysctldir": "/usr/lib/sysctl.d",
          "debug_package": "%{nil}", "cmake": "true", "cmake_build": "true",
          "cmake_install": f"DESTDIR=%{{buildroot}} cmake --install {BUILD} --prefix /usr"}


def make(top):
    spec = ROOT / "rpm/regha.spec"
    name = "regha-" + re.search(r"^Version: +(\S+)", spec.read_text(), re.MULTILINE)[1]
    for folder in ("SOURCES", name):
        (top / folder).mkdir()
    for file in " ".join(re.findall(r"^%(?:license|doc) (.*)", spec.read_text(), re.MULTILINE)).split():
        shutil.copy(ROOT / file, top / name)
    (top / name / "etc").mkdir()
    shutil.copy(ROOT / "etc/before-upgrade", top / name / "etc")
    run("tar", "-C", top, "-czf", top / f"SOURCES/{name}.tar.gz", name, seconds=None)
    defines = [word for macro in {"_topdir": top, **MACROS}.items() for word in ("--define", "%s %s" % macro)]
    run("rpmbuild", "-bb", "--nodeps", *defines, spec, env={**os.environ, "HOME": str(top)}, seconds=None)
    return next(top.glob("RPMS/*/*.rpm"))


def installed(top):
    """What Debian's package has, too: debian/rules installs in the same way."""
    run("cmake", "--install", BUILD, "--prefix", "/usr", env={**os.environ, "DESTDIR": str(top / "root")}, seconds=None)
    return {f"/{path.relative_to(top / 'root')}" for path in (top / "root").rglob("*") if not path.is_dir()}


@pytest.mark.needs("cmake", "rpmbuild")
@pytest.mark.usefixtures("own_build")
def test_package():
    with tempfile.TemporaryDirectory() as folder:
        package = make(pathlib.Path(folder))
        wanted = installed(pathlib.Path(folder))
        listing = run("rpm", "-qpl", package, seconds=None)
        settings = run("rpm", "-qpc", package, seconds=None).split()
        scripts = run("rpm", "-qp", "--scripts", package, seconds=None)
        requires = run("rpm", "-qp", "--requires", "--verbose", package, seconds=None)
    files = {re.sub(r"(/man/.*)\.gz$", r"\1", line) for line in listing.splitlines()}
    assert "/etc/regha" in files
    assert re.search(r"^post: systemd", requires, re.MULTILINE), f"%post must require systemd:\n{requires}"
    assert not wanted - files, f"not in the package: {sorted(wanted - files)}"
    assert settings == ["/etc/needrestart/conf.d/regha.conf"], "an upgrade leaves configuration files as they were"
    for script in ("postinstall", "posttrans"):
        is_told = re.search(rf"^{script} scriptlet.*:\n/usr/lib/regha/after-install", scripts, re.MULTILINE)
        assert is_told, f"{script} does not tell the system of users, folders and units:\n{scripts}"
