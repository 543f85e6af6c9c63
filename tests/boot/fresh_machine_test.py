# SPDX-License-Identifier: GPL-2.0-or-later
"""README's demo and check on fresh Debian systems, beside those of release 0.5.0, and the demo in a container.

They run the last commit, with this host's access to the network. Their durations are figures for an idle machine.
With -s, each line of output has its time.
"""

import contextlib
import itertools
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile
import time
import typing
import uuid

import pytest

from boot.built_root import HOST_CA_BUNDLE, add_security_updates
from boot.nspawn_machine import codename, fresh_root
from boot.run import say
from paths import ROOT
from processes import run

pytestmark = pytest.mark.long

# Runs in its own mount namespace. pivot_root instead of chroot, because the lab enters mount namespaces.
ENTER = """set -e
mount --bind "$1" "$1" && cd "$1"
for path in proc sys dev; do mount --rbind /$path $path; done
mount -t tmpfs -o mode=755 tmpfs run
mkdir -p host && pivot_root . host && umount -l /host
exec "/srv/regha/$2"
"""
CA_VARIABLES = ("SSL_CERT_FILE", "CARGO_HTTP_CAINFO", "PIP_CERT", "REQUESTS_CA_BUNDLE", "MAMBA_SSL_VERIFY")
REFERENCE = "66119ef2"
SILENCE_LIMIT_S = 20
# With and without micromamba. If Garage cannot be fetched, the demo would run the lighter cluster in both cases.
DEMO_ENDINGS = {True: "All machines have been removed.", False: "All namespaces and processes have been removed."}


class Timing(typing.NamedTuple):
    seconds: float
    silence_s: float
    last_line: str

    def __str__(self):
        return f"{self.seconds:.0f} s, silent for at most {self.silence_s:.0f} s"


@contextlib.contextmanager
def fresh_system(commit, has_micromamba):
    """Has no compiler, Go or store. micromamba provides Garage, so that the demo runs the recommended cluster."""
    if has_micromamba and not shutil.which("micromamba"):
        pytest.skip("needs micromamba")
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


def time_output(argv, environment):
    options = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "errors": "replace"}
    times, line = [time.monotonic()], ""
    with subprocess.Popen(argv, env=environment, **options) as child:
        for line in child.stdout:
            times.append(time.monotonic())
            say(f"{times[-1] - times[0]:4.0f} s  {line.rstrip()}")
    times.append(time.monotonic())
    assert child.returncode == 0, line
    return Timing(times[-1] - times[0], max(end - start for start, end in itertools.pairwise(times)), line.strip())


def time_cold_run(commit, command, has_micromamba):
    environment = network_settings() | {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root"}
    with fresh_system(commit, has_micromamba) as root:
        timing = time_output(["unshare", "--mount", "sh", "-c", ENTER, "sh", root, command], environment)
    say(f"{command} of {commit}: {timing}")
    return timing


@pytest.mark.parametrize("has_micromamba", [True, False], ids=["micromamba", "bare"])
@pytest.mark.parametrize(("command", "share"), [("demo", 0.6), ("check", 1)], ids=["demo", "check"])
def test_cold_run(command, share, has_micromamba):
    """The reference runs second, so a mirror's cache can only favour it."""
    current, reference = (time_cold_run(commit, f"tests/{command}", has_micromamba) for commit in ("HEAD", REFERENCE))
    figure = f"{current}; {current.seconds / reference.seconds:.0%} of {REFERENCE}: {reference}"
    ending = DEMO_ENDINGS[has_micromamba] if command == "demo" else " 0 failed, 0 skipped"
    assert current.last_line.endswith(ending), current.last_line
    assert current.silence_s < SILENCE_LIMIT_S and current.seconds <= share * reference.seconds, figure
    return figure


def test_container():
    """The documented command, without a terminal. The fresh system replaces the image, so no registry is needed."""
    documented = re.search(r"sudo podman run (.*) \\\n +\S+ (tests/demo)", (ROOT / "tests/README.md").read_text())
    has_micromamba = bool(shutil.which("micromamba"))
    with fresh_system("HEAD", has_micromamba) as root:
        podman = f"podman --root={root}.store --runroot={root}.run --storage-driver=vfs --cgroup-manager=cgroupfs"
        variables = shlex.join(f"--env={name}={value}" for name, value in network_settings().items())
        options = f"{documented[1].replace(' -it', '')} --network=host --cgroups=disabled {variables}"
        config = root.with_suffix(".conf")
        config.write_text("[containers]\ndefault_ulimits = []\n")  # podman's may exceed this host's.
        # crun refuses a host with cgroups of both versions.
        script = f"""[ -e /sys/fs/cgroup/cgroup.procs ] || mount -t cgroup2 none /sys/fs/cgroup
            cd {root}/srv/regha; exec {podman} run {options} --rootfs {root} {documented[2]}"""
        timing = time_output(["unshare", "--mount", "sh", "-ec", script], os.environ | {"CONTAINERS_CONF": config})
    assert timing.last_line == DEMO_ENDINGS[has_micromamba]
    return str(timing)
