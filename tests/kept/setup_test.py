# SPDX-License-Identifier: GPL-2.0-or-later
"""Whole command lines of setup have the exit status and the realm that they had in an earlier release."""

import pytest

import minio
from kept import setup_stage, stage
from kept.releases import STAGE_MARKS, releases_with

pytestmark = [*STAGE_MARKS, pytest.mark.plain]

# Where two releases disagree, only one result can stay. {(release, end of the command): the release that counts}
CONFLICTS = {
    # crane refuses a realm at a private address. Setup prints the command that moves the realm to the VIP.
    ("5e29ecbc", "--dns-name registry.example.org"): "6e95bff9",
    ("5e29ecbc", "# name and VIP"): "6e95bff9",
    # The passwords went to another host than the registry.
    ("5e29ecbc", "# wildcard and domain"): "6e95bff9",
    ("5e29ecbc", "# second name in DNS"): "6e95bff9",
    # The refusal broke scripts that switch DNS last.
    ("6e95bff9", "# two names"): "5e29ecbc",
}


@pytest.fixture(scope="module", params=releases_with("setup.txt"))
def nodes(request, build):
    minio.require()
    with setup_stage.Stage(request.param, build=build) as nodes:
        yield nodes


def is_overruled(release, command):
    """The test of the release that counts runs such a line."""
    return any(
        overruled == release
        and command.endswith(end)
        and command in setup_stage.read_lines(stage.KEPT / other / "setup.txt")
        for (overruled, end), other in CONFLICTS.items()
    )


def test_command_lines(nodes):
    differences = []
    for command, expected in setup_stage.read_lines(nodes.kept / "setup.txt").items():
        if not is_overruled(nodes.kept.name, command):
            found, output = nodes.run_line(command)
            if found != expected:
                differences.append(f"\n{command}\n    gives {found}, but gave {expected}: {output[-600:]}")
    stage.check("the results", not differences, "".join(differences))
