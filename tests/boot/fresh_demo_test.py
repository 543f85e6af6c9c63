# SPDX-License-Identifier: GPL-2.0-or-later
"""Times `tests/demo` on a fresh Debian system that has no compiler, Go or store. Needs root and a package mirror."""
import os
import pathlib
import subprocess
import tempfile
import time

import pytest

from machine import codename, fresh_root, run
from run import ROOT, say

LIMIT_S = 240
# Runs in its own mount namespace. pivot_root instead of chroot, because the lab enters mount namespaces.
ENTER = """set -e
mount -t tmpfs tmpfs "$2" && mkdir "$2/upper" "$2/work" "$2/root"
mount -t overlay -o "lowerdir=$1,upperdir=$2/upper,workdir=$2/work" overlay "$2/root"
cd "$2/root"
for path in proc sys dev; do mount --rbind /$path $path; done
cp --remove-destination /etc/resolv.conf /etc/hosts etc/
cp -r "$3" root/regha
mkdir host && pivot_root . host && umount -l /host
exec /root/regha/tests/demo
"""


@pytest.mark.long
def test_demo():
    root = fresh_root(say, codename())
    with tempfile.TemporaryDirectory(prefix="regha-demo-") as directory:
        tree, layers = pathlib.Path(directory, "regha"), pathlib.Path(directory, "layers")
        layers.mkdir()
        run("git", "clone", "--quiet", ROOT, tree)
        environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin",
                       **{name: value for name, value in os.environ.items() if name.lower().endswith("_proxy")}}
        started = time.monotonic()
        status = subprocess.run(["unshare", "--mount", "sh", "-c", ENTER, "sh", root, layers, tree], env=environment,
                                stdin=subprocess.DEVNULL, check=False).returncode
        seconds = time.monotonic() - started
    text = f"exit status {status} after {seconds:.0f} s"
    assert status == 0 and seconds < LIMIT_S, text
    return text
