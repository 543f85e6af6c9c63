# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds regha with other toolchains and warnings as errors, and runs the C unit tests. Needs root and amd64.

Each toolchain has a Debian root in the cache. The root keeps the build directory, so a second run is incremental.
CMAKE_BUILD_PARALLEL_LEVEL limits the number of jobs.
"""

import os
import shutil
import subprocess

import pytest

from boot import toolchain
from boot.build_dependencies import PACKAGES
from boot.nspawn_machine import CACHE, debian_mirror, in_root
from paths import ROOT
from processes import run

TOOLS = ("cmake", "ninja-build", "pkgconf", "python3", "openssl", "ca-certificates", "netbase")
LIBRARIES = (*(name for name in PACKAGES if name.endswith("-dev")), "libcmocka-dev")
JOBS = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL", str(os.cpu_count()))
NOT_UNDER_QEMU = (
    "registry-launcher/port",  # qemu-user rejects seccomp filters.
    "supervisord/admin/monitor_disk",  # It executes itself, which would need binfmt_misc on the host.
)
ENTER = f"""
source=$1; shift
mount --bind . .; cd "$PWD" # Some tests need / to be a mount point.
mkdir -p source
mount --bind -o ro "$source" source
mount --rbind /dev dev
mount -t proc proc proc
ip link set lo up
exec chroot . env -i PATH={toolchain.PATH}:/usr/sbin:/usr/bin LC_ALL=C.UTF-8 "$@"
"""

pytestmark = pytest.mark.long


def make_root(release, architecture, *tools):
    """An existing root gets the current versions of the tools and libraries."""
    root = CACHE / f"toolchain-{release}-{architecture}"
    if not root.exists() or (root / "debootstrap").exists():  # An interrupted run leaves that directory.
        shutil.rmtree(root, ignore_errors=True)
        run("debootstrap", "--variant=minbase", release, root, debian_mirror(), seconds=1800)
    # The root uses the host's mirror, which may be a snapshot, so it follows the host's rule for old indexes.
    (root / "etc/apt/apt.conf.d/host").write_text(run("apt-config", "dump", "Acquire::Check-Valid-Until"))
    libraries = (f"{name}:{architecture}" for name in LIBRARIES)
    in_root(root, "dpkg", "--add-architecture", architecture)
    in_root(root, "apt-get", "update")
    in_root(root, "apt-get", "install", "-qy", "--no-install-recommends", *TOOLS, *tools, *libraries)
    in_root(root, "apt-get", "clean")
    toolchain.install(root, "cmake")
    return root


def run_with_source(root, *argv):
    unshare = ("unshare", "--mount", "--net", "--pid", "--kill-child")
    subprocess.run([*unshare, "sh", "-ec", ENTER, "sh", ROOT, *argv], cwd=root, stdin=subprocess.DEVNULL, check=True)


def build(root, *options):
    """Many warnings need the optimizer, and so do the exhaustive tests under emulation. Debug information is slow."""
    options += ("-DBUILD_TESTING=ON", "-DREGHA_WERROR=ON", "-DCMAKE_BUILD_TYPE=None", "-DCMAKE_C_FLAGS=-O2")
    # Another checkout may have filled it, and ninja would take those objects for current.
    shutil.rmtree(root / "build", ignore_errors=True)
    run_with_source(root, "cmake", "-GNinja", "-S/source", "-B/build", *options)
    run_with_source(root, "ninja", "-C/build", "-k0", f"-j{JOBS}")


def run_unit_tests(root, *options):
    options += ("-L", "unit", "-L", "package", "--output-on-failure", "--no-tests=error")
    run_with_source(root, "ctest", "--test-dir", "/build", f"-j{JOBS}", *options)


def test_newest_compiler_and_libraries():
    root = make_root("sid", "amd64", "gcc")
    build(root)
    run_unit_tests(root)
    return ", ".join(in_root(root, tool, "--version").splitlines()[0] for tool in ("gcc", "ldd"))


def test_arm64():
    root = make_root("sid", "arm64", "gcc-aarch64-linux-gnu", "pkgconf:arm64", "qemu-user")
    build(
        root,
        "-DCMAKE_SYSTEM_NAME=Linux",
        "-DCMAKE_SYSTEM_PROCESSOR=aarch64",
        "-DCMAKE_C_COMPILER=aarch64-linux-gnu-gcc",
        "-DPKG_CONFIG_EXECUTABLE=/usr/bin/aarch64-linux-gnu-pkg-config",
        "-DCMAKE_CROSSCOMPILING_EMULATOR=qemu-aarch64",
    )
    run_unit_tests(root, "-E", f"^({'|'.join(NOT_UNDER_QEMU)})$")
