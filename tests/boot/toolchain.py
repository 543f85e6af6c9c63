# SPDX-License-Identifier: GPL-2.0-or-later
"""Gives a Debian root the compiler, CMake and Python that a build of regha needs."""

import os
import shutil

import pytest

from paths import ROOT
from processes import run

PATH = "/opt/regha-toolchain/bin"
HOST_CA_BUNDLE = "/etc/ssl/host.crt"  # for a host behind a proxy with its own CA
INSTALL = """root=$1 source=$2 micromamba=$3; shift 3
mount -t proc proc "$root/proc"
mount -t tmpfs tmpfs "$root/mnt"
mkdir "$root/mnt/etc"
cp "$source/etc/toolchain" "$root/mnt/etc"
cp "$source/.python-version" "$micromamba" "$root/mnt"
exec chroot "$root" /mnt/etc/toolchain --install "$@"
"""


def install(root, *tools):
    """Runs etc/toolchain in the root, with this host's access to the network."""
    micromamba = shutil.which("micromamba") or pytest.skip("needs micromamba")
    (root / HOST_CA_BUNDLE[1:]).parent.mkdir(exist_ok=True)
    shutil.copy("/etc/ssl/certs/ca-certificates.crt", root / HOST_CA_BUNDLE[1:])
    environment = {name: value for name, value in os.environ.items() if name.lower().endswith("_proxy")}
    environment |= {"PATH": "/mnt:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/mnt", "MAMBA_SSL_VERIFY": HOST_CA_BUNDLE}
    run("unshare", "--mount", "sh", "-ec", INSTALL, "sh", root, ROOT, micromamba, *tools, env=environment, seconds=1800)
