# SPDX-License-Identifier: GPL-2.0-or-later
"""README's demo and check, each on a fresh Debian system without a compiler, Go, micromamba or a store.

They run the last commit, with this host's access to the network. Their durations are figures for an idle machine.
"""

import os
import shutil
import subprocess
import time
import uuid

import pytest

from built_root import HOST_CA_BUNDLE, add_security_updates
from nspawn_machine import codename, fresh_root, run
from run import ROOT, say

pytestmark = pytest.mark.long

# Runs in its own mount namespace. pivot_root instead of chroot, because the lab enters mount namespaces.
ENTER = """set -e
mount --bind "$1" "$1" && cd "$1"
for path in proc sys dev; do mount --rbind /$path $path; done
mount -t tmpfs -o mode=755 tmpfs run
mkdir -p host && pivot_root . host && umount -l /host
exec "/srv/regha/$2"
"""
CA_VARIABLES = ("SSL_CERT_FILE", "CARGO_HTTP_CAINFO", "PIP_CERT")


@pytest.fixture
def root(tmp_path):
    root = tmp_path / "root"
    run("cp", "-a", fresh_root(say, codename()), root, seconds=600)
    add_security_updates(root, codename())
    (root / "etc/machine-id").write_text(f"{uuid.uuid4().hex}\n")  # as after the first boot
    run("cp", "--remove-destination", "/etc/resolv.conf", "/etc/hosts", root / "etc")
    shutil.copy("/etc/ssl/certs/ca-certificates.crt", root / HOST_CA_BUNDLE[1:])
    run("git", "clone", "--quiet", "--no-local", ROOT, root / "srv/regha", seconds=600)
    yield root
    shutil.rmtree(root)


def run_inside(root, command):
    """Returns the duration and the last line of the output."""
    environment = {name: value for name, value in os.environ.items() if name.lower().endswith("_proxy")}
    environment |= dict.fromkeys(CA_VARIABLES, HOST_CA_BUNDLE)
    environment |= {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root"}
    started, line = time.monotonic(), ""
    argv = ["unshare", "--mount", "sh", "-c", ENTER, "sh", root, command]
    with subprocess.Popen(argv, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as child:
        for line in child.stdout:
            say(f"{time.monotonic() - started:4.0f} s  {line.rstrip()}")
    assert child.returncode == 0, line
    return f"{time.monotonic() - started:.0f} s: {line.strip()}"


def test_demo(root):
    return run_inside(root, "tests/demo")


def test_check(root):
    result = run_inside(root, "tests/check")
    assert result.endswith(" 0 failed, 0 skipped")
    return result
