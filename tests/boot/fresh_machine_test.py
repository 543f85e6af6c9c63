# SPDX-License-Identifier: GPL-2.0-or-later
"""README's demo and check on fresh Debian systems, beside those of the latest release, and the demo in a container.

They run the last commit, with this host's access to the network. Their durations are figures for an idle machine.
With -s, each line of output has its time.
"""

import itertools
import re
import shlex
import shutil
import subprocess
import time
import typing

import pytest

from boot import toolchain
from boot.fresh_system import container_command, fresh_system, network_settings
from boot.run import say
from lab import LATEST_RELEASE
from paths import ROOT

pytestmark = pytest.mark.long

# Runs in its own mount namespace. pivot_root instead of chroot, because the lab enters mount namespaces.
ENTER = """set -e
mount --bind "$1" "$1" && cd "$1"
for path in proc sys dev; do mount --rbind /$path $path; done
mount -t tmpfs -o mode=755 tmpfs run
mkdir -p host && pivot_root . host && umount -l /host
exec "/srv/regha/$2"
"""
SILENCE_LIMIT_S = 20
DEMO_ENDING = "All machines have been removed."


class Timing(typing.NamedTuple):
    seconds: float
    silence_s: float
    last_line: str

    def __str__(self):
        return f"{self.seconds:.0f} s, silent for at most {self.silence_s:.0f} s"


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


def time_cold_run(commit, command):
    """The system has the toolchain. micromamba provides MinIO and Garage, which are otherwise compiled."""
    if not shutil.which("micromamba"):
        pytest.skip("needs micromamba")
    environment = network_settings() | {"PATH": f"{toolchain.PATH}:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root"}
    with fresh_system(commit, has_micromamba=True) as root:
        toolchain.install(root)
        timing = time_output(["unshare", "--mount", "sh", "-c", ENTER, "sh", root, command], environment)
    say(f"{command} of {commit}: {timing}")
    return timing


@pytest.mark.benchmark
@pytest.mark.parametrize(("command", "share"), [("demo", 2 / 3), ("check", 1.1)], ids=["demo", "check"])
def test_cold_run(command, share):
    """The reference runs second, so a mirror's cache can only favour it."""
    current, reference = (time_cold_run(commit, f"tests/{command}") for commit in ("HEAD", LATEST_RELEASE))
    figure = f"{current}; {current.seconds / reference.seconds:.0%} of {LATEST_RELEASE}: {reference}"
    ending = DEMO_ENDING if command == "demo" else " 0 failed, 0 skipped"
    assert current.last_line.endswith(ending), current.last_line
    assert current.silence_s < SILENCE_LIMIT_S and current.seconds <= share * reference.seconds, figure
    return figure


@pytest.mark.needs("micromamba")
def test_container():
    """The documented command, without a terminal. The fresh system replaces the image, so no registry is needed."""
    readme = (ROOT / "tests/README.md").read_text().replace("\\\n", "")
    documented = re.search(r"sudo podman run (.*?) +\S+ (tests/demo)", readme)
    with fresh_system("HEAD", has_micromamba=False) as root:
        words = documented[1].replace(" -it", "").replace("$PWD", f"{root}/srv/regha")
        options = shlex.split(words.replace("$(command -v micromamba)", shutil.which("micromamba")))
        timing = time_output(container_command(root, options, documented[2]), None)
    assert timing.last_line == DEMO_ENDING
    return str(timing)
