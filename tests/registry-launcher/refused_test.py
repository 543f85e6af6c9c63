#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-launcher where pidfd_open is not available: it starts, ends and adopts registries all the same, and says so once.

refused_test.py LAUNCHER WANT LIBRARY: as real_test.py, on whose stage it plays; LIBRARY is tests/vrrp/net/refusing.c.
"""
import os
import pathlib
import signal
import sys

import real_test as real
from real_test import check, wait_for


def refuse(library):
    """A launcher that begins so, beside the one that real_test.py has copied."""
    launcher = pathlib.Path(real.LAUNCHER).with_name("refused")
    launcher.write_text(f"#!/bin/sh\nLD_PRELOAD={library} REGHA_REFUSE=pidfd exec {real.LAUNCHER} \"$@\"\n")
    launcher.chmod(0o755)
    real.LAUNCHER = launcher


def run():
    folder = pathlib.Path("/tmp", f"regha-{os.environ['REGHA_TEST_TAG']}")
    kept = pathlib.Path(sys.argv[3]).read_bytes()  # which may be below /tmp, and that is another one then
    real.prepare(folder)
    library = folder / "refusing.so"
    library.write_bytes(kept)
    refuse(library)
    stage = real.Stage(folder)
    stage.start()
    want = real.Want()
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
    stage.end(signal.SIGTERM)


if __name__ == "__main__":
    sys.exit(real.main(run))
