# SPDX-License-Identifier: GPL-2.0-or-later
"""The commands that `tests/demo --keep` prints work on its cluster, and Ctrl-C removes that cluster."""

import pathlib
import re
import signal
import subprocess
import threading

import pytest

from boot.run import say
from paths import ROOT
from processes import run
from waiting import wait_for

pytestmark = pytest.mark.long

DEADLINE_S = 3600


def read_until(demo, ending):
    lines = []
    for line in demo.stdout:
        lines.append(line.rstrip())
        say(lines[-1])
        if lines[-1].endswith(ending):
            return "\n".join(lines)
    raise AssertionError(f"the demo has ended without printing {ending!r}")


def succeeds(*command):
    return subprocess.run(command, check=False, timeout=120).returncode == 0


@pytest.fixture(params=["minio", "garage"])
def demo(request):
    command = [ROOT / "tests/demo", "--keep", "--store", request.param]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        deadline = threading.Timer(DEADLINE_S, process.terminate)
        deadline.start()
        yield process
        deadline.cancel()
        process.terminate()
        process.communicate()


def test_kept_cluster_obeys_the_printed_commands(demo):
    instructions = read_until(demo, "/power on n1")
    path, pull = re.search(r"sudo sh (\S+)/client .*try: (.*)", instructions).groups()
    scripts = pathlib.Path(path)
    run("sh", scripts / "n1", "reghactl", "nagios")

    run("sh", scripts / "power", "off", "n1")
    read_until(demo, "n1 is off")
    assert not succeeds("sh", scripts / "n1", "true")
    wait_for("a pull without n1", lambda: succeeds("sh", scripts / "client", "sh", "-c", pull), 120, 1)

    run("sh", scripts / "power", "on", "n1")
    read_until(demo, "n1 is on")
    wait_for("reghad on n1", lambda: succeeds("sh", scripts / "n1", "reghactl", "show", "cluster"), 120, 1)

    demo.send_signal(signal.SIGINT)
    read_until(demo, "All machines have been removed.")
    assert demo.wait() == 0 and not scripts.exists()
