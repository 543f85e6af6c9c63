# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-launcher where pidfd_open is not available: it starts, ends and adopts registries all the same, and says so once."""
import os
import pathlib
import signal

import pytest

import launcher_stage as real
from launcher_stage import check
from waiting import wait_for

pytestmark = [pytest.mark.isolated("net", "pid"), pytest.mark.plain]


@pytest.fixture(scope="module")
def library(plain_build):
    """Built of tests/vrrp/net/refusing.c. The build may be below /tmp, which the stage hides."""
    return (plain_build / "tests/vrrp/net/librefusing.so").read_bytes()


@pytest.fixture(scope="module", autouse=True)
def refuse(library, stage):
    """The launcher starts through a script that preloads the library."""
    preloaded = stage.folder / "refusing.so"
    preloaded.write_bytes(library)
    script = pathlib.Path(stage.launcher_program).with_name("refused")
    script.write_text(f"#!/bin/sh\nLD_PRELOAD={preloaded} REGHA_REFUSE=pidfd exec {stage.launcher_program} \"$@\"\n")
    script.chmod(0o755)
    stage.launcher_program = script


def test_without_pidfd(stage, want):
    stage.policy()
    want.send(stage.goal())
    pid = int(want.state("it starts", state="running")["pid"])
    wait_for("it serves", real.is_there)
    for turn in range(3):
        os.kill(pid, signal.SIGKILL)
        again = want.state("it is killed and is there again", state="running", cause="signalled", code=9, starts=turn + 2)
        pid = int(again["pid"])
    check("it was said once", sum("pidfd_open is not available" in line for line in stage.log_lines) == 1)
    stage.end(signal.SIGKILL, want)
    stage.start()
    want.state("the next launcher adopts it", state="running", pid=pid)
    os.kill(pid, signal.SIGKILL)
    want.state("and sees its end, too", state="running", starts=1)
    want.send(stage.goal(run=0))
    want.state("it is stopped", state="stopped", pid=0)
    check("nobody serves", not real.is_there())
