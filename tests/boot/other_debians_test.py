# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds regha on other Debian releases, as somebody who installs it does: no option, no test library.

Each release has a root of its own, made by debootstrap and kept under /var/cache/regha-lab, with the compiler's
results; that of this machine is built here. The build is in a folder that goes afterwards. Debian 11 is booted,
too: its systemd and its polkit are as old as those of any release that regha is for. Needs root and packages
from Debian; takes some minutes for each release.
"""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import pytest

from boot import nspawn_machine, toolchain
from boot.build_dependencies import PACKAGES
from boot.run import CONFIG, REGISTRY, expect, wait_serving
from paths import ROOT
from processes import run

CACHE = pathlib.Path("/var/cache/regha-lab")
TYPES = ("", "Release", "RelWithDebInfo")
# Debian 11 has the oldest libraries that regha is compiled with: older than those of any release it is for.
RELEASES = {"bullseye": (("gcc", ""),), "bookworm": tuple((compiler, kind) for compiler in ("gcc", "clang-22") for kind in TYPES)}
RELEASES["trixie"] = RELEASES["bookworm"]
BOOTED = {"bullseye": "systemd systemd-sysv dbus policykit-1 iproute2 procps docker-registry".split()}
CHATTY = "-Wpadded"  # warns of nearly every struct


def in_root(root, *argv):
    environment = {"PATH": f"{toolchain.PATH}:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C.UTF-8", "DEBIAN_FRONTEND": "noninteractive",
                   "CCACHE_DIR": f"{CACHE}/ccache", "CCACHE_BASEDIR": "/tmp", "CCACHE_NOHASHDIR": "1"}
    return run("chroot", root, *argv, env=environment, stderr=subprocess.STDOUT, seconds=None)


def make_root(release):
    if release == nspawn_machine.codename():
        return pathlib.Path("/")
    root = CACHE / f"build-{release}"
    stamp = root / "regha-stamp"
    packages = sorted({compiler for compiler, _ in RELEASES[release]}) + PACKAGES + BOOTED.get(release, [])
    if stamp.exists() and stamp.read_text() == " ".join(packages):
        toolchain.install(root, "gcc", "cmake")
        return root
    print(f"    making a root of {release} in {root}: some minutes, once", flush=True)
    shutil.rmtree(root, ignore_errors=True)
    CACHE.mkdir(parents=True, exist_ok=True)
    run("debootstrap", "--variant=minbase", release, root, nspawn_machine.debian_mirror(), seconds=None)
    in_root(root, "apt-get", "install", "-q", "-y", "--no-install-recommends", *packages)
    in_root(root, "apt-get", "clean")
    stamp.write_text(" ".join(packages))
    toolchain.install(root, "gcc", "cmake")
    return root


def copy_tree(folder):
    """The committed files and those changed since: nothing of the host's own build is seen."""
    files = run("git", "-C", ROOT, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
    for name in filter(None, files.split("\0")):
        if (ROOT / name).is_file():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, folder / name)


def build(root, folder, compiler, kind):
    inside = pathlib.Path("/") / folder.relative_to(root)
    build_folder = inside / "build"
    options = [f"-DCMAKE_BUILD_TYPE={kind}"] if kind else []
    in_root(root, "cmake", "-G", "Ninja", "-S", inside, "-B", build_folder, f"-DCMAKE_C_COMPILER={compiler}",
            "-DCMAKE_C_COMPILER_LAUNCHER=ccache", *options)
    output = in_root(root, "cmake", "--build", build_folder, "-j", os.cpu_count() or 1)
    in_root(root, build_folder / "bin/reghad", "--help")
    return output.count("warning:")


def is_chatty(root, folder):
    """Warnings of a compiler that is newer than this tree do not end the build."""
    build_folder = pathlib.Path("/") / folder.relative_to(root) / "build"
    in_root(root, "cmake", f"-DCMAKE_C_FLAGS={CHATTY}", build_folder)
    count = in_root(root, "cmake", "--build", build_folder, "--target", "base").count("warning:")
    expect(count > 0, f"{CHATTY} warns of nothing")
    return count


def install(root, folder):
    inside = pathlib.Path("/") / folder.relative_to(root)
    in_root(root, "env", f"DESTDIR={inside}/installed", "cmake", "--install", inside / "build")
    return folder / "installed"


def boot(root, installed):
    """Old forms of credentials and of polkit's answers: what reghad is given, and a registry that is a unit."""
    old = nspawn_machine.Machine(lambda text: print("   ", text, flush=True), root)
    try:
        old.open()
        run("cp", "-a", f"{installed}/.", old.root)
        old.write("/etc/regha/regha.conf", CONFIG)
        old.write("/etc/regha/registry.yml", REGISTRY)
        old.boot()
        old.run("mount", "-o", "remount,rw", "/proc/sys")  # which a container may not change
        old.run("/usr/lib/regha/after-install")
        expect(old.run("cat", "/proc/sys/net/ipv4/ping_group_range").split() == ["0", "2147483647"], "probes may not ping")
        old.run("sh", "-c", "umask 077; echo me:secret >/etc/regha/credentials/puller; systemctl disable --now docker-registry")
        old.run("systemctl", "start", "reghad")
        wait_serving(old)
        unit = old.run("systemctl", "list-units", "--plain", "--no-legend", "regha-registry@*.service")
        expect("running" in unit, f"the registry is no unit: {unit}")
        handed = "/run/credentials/reghad.service"
        expect(old.run("cat", f"{handed}/cluster.key") == "none", "there is a key")
        expect("no cluster key" in old.output("reghactl", "show", "health")[1], "nobody says that there is no key")
        old.run("reghactl", "key", "create", "/etc/regha/cluster.key")
        old.run("systemctl", "daemon-reload")
        old.run("systemctl", "restart", "reghad")
        wait_serving(old)
        expect("no cluster key" not in old.output("reghactl", "show", "health")[1], "reghad does not find its key")
        expect(old.run("cat", f"{handed}/probe_puller").strip() == "me:secret", "reghad has no copy of the secret")
        return old.run("systemctl", "--version").splitlines()[0]
    finally:
        if old.leader and sys.exc_info()[0]:
            print(old.output("journalctl", "--no-pager", "-n", "60", "--output=short-monotonic")[1])
        old.close()


@pytest.mark.long
@pytest.mark.parametrize("release", RELEASES)
def test_release(release):
    root, figures = make_root(release), []
    for compiler, kind in RELEASES[release]:
        with tempfile.TemporaryDirectory(dir=None if root == pathlib.Path("/") else root / "tmp", prefix="regha-") as name:
            folder = pathlib.Path(name)
            copy_tree(folder)
            warnings = build(root, folder, compiler, kind)
            figures.append(f"{compiler} {kind or 'no type'}: {warnings} warnings")
            if (compiler, kind) != RELEASES[release][0]:
                continue
            figures.append(f"{CHATTY}: {is_chatty(root, folder)} warnings end nothing")
            if release in BOOTED:
                figures.append(f"boots: a registry serves, with {boot(root, install(root, folder))}")
    return "; ".join(figures)
