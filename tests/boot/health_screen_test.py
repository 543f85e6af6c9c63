# SPDX-License-Identifier: GPL-2.0-or-later
"""On a terminal, `show health` names a running join and a missing disk first. `-s` prints the screens."""

import concurrent.futures
import re

import pytest

from boot.recommended import DIRECTORY
from boot.run import say
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.steps]


def read_screen(node):
    screen = node.run("reghactl", "show", "health", "--screen", "80x24")
    assert len(screen.splitlines()) <= 22, screen
    return screen


def expect_first_cause(node, pattern):
    def is_first():
        cause = re.search(r"^(degraded|down): [^[]*", read_screen(node), re.M)
        return cause and re.search(pattern, " ".join(cause[0].split()))

    try:
        wait_for(f"{pattern} on {node.node_name}", is_first, 120, 0.5)
    finally:
        say(f"{node.node_name}:\n{read_screen(node)}")


def test_running_join(recommended):
    recommended.boot("n4")
    first = recommended.members[0]
    output = first.shell(f"reghactl node add n4 {recommended.nodes['n4'].address}")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        join = pool.submit(recommended.paste_join_line, output, "n4")
        expect_first_cause(first, "node n4 is joining")
        join.result()
    recommended.wait_healthy()


def test_boot_without_the_disk(recommended):
    lacking = recommended.nodes["n2"]
    lacking.shut_down()
    lacking.options.remove(f"--bind={lacking.disk.path}:{DIRECTORY}")
    lacking.write("/etc/fstab", f"LABEL=images {DIRECTORY} ext4 noauto\n")
    lacking.power_on()
    for node in recommended.members:
        expect_first_cause(node, f"node n2: {DIRECTORY}")
    wait_for("working pulls", lambda: "Pulls work" in read_screen(recommended.members[0]), 120, 0.5)
