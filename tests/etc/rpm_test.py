# SPDX-License-Identifier: GPL-2.0-or-later
"""The package of rpm/regha.spec has every file that is installed, and so that of Debian: rpm_test.py CMAKE BUILD TREE

It is made of programs that are built already, with the folders of the RHEL family. rpmbuild itself fails where a
file is installed and not packaged, or the other way round. Exit status 77: there is no rpmbuild.
"""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

CMAKE, BUILD, TREE = sys.argv[1:4]
FOLDERS = {"_unitdir": "system", "_systemdgeneratordir": "system-generators", "_journalcatalogdir": "catalog"}
MACROS = {**{name: f"/usr/lib/systemd/{folder}" for name, folder in FOLDERS.items()}, "dist": "%{nil}",
          "_sysusersdir": "/usr/lib/sysusers.d", "_tmpfilesdir": "/usr/lib/tmpfiles.d", "_sysctldir": "/usr/lib/sysctl.d",
          "debug_package": "%{nil}", "cmake": "true", "cmake_build": "true",
          "cmake_install": f"DESTDIR=%{{buildroot}} {CMAKE} --install {BUILD} --prefix /usr"}


def run(*argv, **options):
    done = subprocess.run([str(word) for word in argv], check=False, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, **options)
    if done.returncode != 0:
        sys.exit(f"{argv[0]}: status {done.returncode}\n{done.stdout[-3000:]}")
    return done.stdout


def make(top):
    spec = pathlib.Path(TREE, "rpm/regha.spec")
    name = "regha-" + re.search(r"^Version: +(\S+)", spec.read_text(), re.MULTILINE)[1]
    for folder in ("SOURCES", name):
        (top / folder).mkdir()
    for file in " ".join(re.findall(r"^%(?:license|doc) (.*)", spec.read_text(), re.MULTILINE)).split():
        shutil.copy(pathlib.Path(TREE, file), top / name)
    run("tar", "-C", top, "-czf", top / f"SOURCES/{name}.tar.gz", name)
    defines = [word for macro in {"_topdir": top, **MACROS}.items() for word in ("--define", "%s %s" % macro)]
    run("rpmbuild", "-bb", "--nodeps", *defines, spec, env={**os.environ, "HOME": str(top)})
    return next(top.glob("RPMS/*/*.rpm"))


def installed(top):
    """What Debian's package has, too: debian/rules installs in the same way."""
    run(CMAKE, "--install", BUILD, "--prefix", "/usr", env={**os.environ, "DESTDIR": str(top / "root")})
    return {f"/{path.relative_to(top / 'root')}" for path in (top / "root").rglob("*") if not path.is_dir()}


def main():
    if not shutil.which("rpmbuild"):
        print("skipped: there is no rpmbuild")
        sys.exit(77)
    with tempfile.TemporaryDirectory() as folder:
        package = make(pathlib.Path(folder))
        wanted = installed(pathlib.Path(folder))
        files = {re.sub(r"(/man/.*)\.gz$", r"\1", line) for line in run("rpm", "-qpl", package).splitlines()}
        settings = run("rpm", "-qpc", package).split()
        scripts = run("rpm", "-qp", "--scripts", package)
        requires = run("rpm", "-qp", "--requires", "--verbose", package)
    if "/etc/regha" not in files or not re.search(r"^post: systemd", requires, re.MULTILINE):
        sys.exit(f"the package must own /etc/regha and require systemd for %post:\n{requires}")
    if wanted - files:
        sys.exit(f"not in the package: {sorted(wanted - files)}")
    if settings != ["/etc/needrestart/conf.d/regha.conf"]:
        sys.exit(f"marked as configuration, which an upgrade leaves as it was: {settings}")
    for script in ("postinstall", "posttrans"):
        if not re.search(rf"^{script} scriptlet.*:\n/usr/lib/regha/after-install", scripts, re.MULTILINE):
            sys.exit(f"{script} does not tell the system of users, folders and units:\n{scripts}")
    print(f"{len(wanted)} files")


main()
