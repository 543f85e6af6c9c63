# SPDX-License-Identifier: GPL-2.0-or-later
"""Upstream's Distribution 3, which regha 0.5.0 shipped, serves beside regha's build, and is replaced under load."""

import shutil

import pytest

import registry
from boot import distribution
from boot.operate import CONFIG_YML, under_load

pytestmark = [pytest.mark.long, pytest.mark.skipif(distribution.SELECTED.version != 3, reason="needs Distribution 3")]


def change_program(node, program):
    path = node.path(distribution.SELECTED.path)
    path.unlink()
    shutil.copy(program, path)
    node.shell("reghactl reload; reghactl -t 2m registry restart")
    node.shell(f"cmp /proc/$(pidof -s registry)/exe {distribution.SELECTED.path}")


def test_both_programs_serve_one_configuration(recommended):
    programs, config = (registry.stock_program(), registry.program(3)), recommended.members[0].read(CONFIG_YML)
    with under_load(recommended) as traffic:
        for program in programs:
            for node in recommended.members:
                change_program(node, program)
    recommended.wait_healthy()
    assert {node.read(CONFIG_YML) for node in recommended.members} == {config}
    return f"{traffic.count} images pushed and pulled without a failure"
