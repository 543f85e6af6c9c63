# SPDX-License-Identifier: GPL-2.0-or-later
"""A fresh Debian system with a clone in /srv/regha and this host's access to the network, also as a container."""

import contextlib
import os
import pathlib
import shutil
import tempfile
import uuid

from boot.built_root import add_security_updates
from boot.nspawn_machine import codename, fresh_root
from boot.run import say
from boot.toolchain import HOST_CA_BUNDLE
from paths import ROOT
from processes import run

CA_VARIABLES = ("SSL_CERT_FILE", "CARGO_HTTP_CAINFO", "PIP_CERT", "REQUESTS_CA_BUNDLE", "MAMBA_SSL_VERIFY")
# crun refuses a host with cgroups of both versions.
WITH_UNIFIED_CGROUPS = '[ -e /sys/fs/cgroup/cgroup.procs ] || mount -t cgroup2 none /sys/fs/cgroup; exec "$@"'


@contextlib.contextmanager
def fresh_system(commit, has_micromamba):
    """Yields the root directory. The system has no compiler, Go or store."""
    with tempfile.TemporaryDirectory(prefix="regha-fresh-") as directory:
        root = pathlib.Path(directory, "root")
        run("cp", "-a", fresh_root(say, codename()), root, seconds=600)
        add_security_updates(root, codename())
        (root / "etc/machine-id").write_text(f"{uuid.uuid4().hex}\n")  # as after the first boot
        run("cp", "--remove-destination", "/etc/resolv.conf", "/etc/hosts", root / "etc")
        shutil.copy("/etc/ssl/certs/ca-certificates.crt", root / HOST_CA_BUNDLE[1:])
        if has_micromamba:
            shutil.copy(shutil.which("micromamba"), root / "usr/bin")
        run("git", "clone", "--quiet", "--no-local", ROOT, root / "srv/regha", seconds=600)
        run("git", "-C", root / "srv/regha", "checkout", "--quiet", commit)
        run("sync", "--file-system", root, seconds=600)
        yield root


def network_settings():
    proxies = {name: value for name, value in os.environ.items() if name.lower().endswith("_proxy")}
    return proxies | dict.fromkeys(CA_VARIABLES, HOST_CA_BUNDLE)


def container_command(root, options, *command):
    """The system replaces the image, so podman needs no registry."""
    config = root.with_suffix(".conf")
    config.write_text("[containers]\ndefault_ulimits = []\n")  # podman's may exceed this host's.
    return [
        *("unshare", "--mount", "sh", "-ec", WITH_UNIFIED_CGROUPS, "sh", "env", f"CONTAINERS_CONF={config}"),
        *("podman", f"--root={root}.store", f"--runroot={root}.run"),
        *("--storage-driver=vfs", "--cgroup-manager=cgroupfs"),
        *("run", *options, "--network=host", "--cgroups=disabled"),
        *(f"--env={name}={value}" for name, value in network_settings().items()),
        *("--rootfs", root, *command),
    ]
