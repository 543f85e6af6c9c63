# SPDX-License-Identifier: GPL-2.0-or-later
"""Command lines have the meaning and the exit status that they had in an earlier release.

They are the lines of its manuals and tests, their variants, and lines that must stay refused. lines_stage.py describes
the format. The long case adds the files *-long.txt.
"""

import pytest

from kept import lines_stage
from kept.releases import STAGE_MARKS, releases_with

pytestmark = [*STAGE_MARKS, pytest.mark.plain]


@pytest.fixture(params=releases_with("lines"))
def nodes(request, build):
    with lines_stage.Stage(request.param, build=build) as nodes:
        yield nodes


@pytest.mark.parametrize("is_complete", [False, pytest.param(True, marks=pytest.mark.long)], ids=["short", "all"])
def test_lines(nodes, is_complete):
    line_count, differences = 0, []
    for path in nodes.prepare_files(is_complete):
        for command, recorded, found, output in nodes.run_file(path):
            line_count += 1
            if not recorded or recorded - found:
                differences.append(
                    f"{path.name}: {command.strip()}\n"
                    f"    missing: {' '.join(sorted(recorded - found))}\n"
                    f"    new: {' '.join(sorted(found - recorded))}\n"
                    f"    output: {output[-300:]!r}"
                )
    assert line_count > 0, "the release has no lines"
    assert not differences, "\n".join([f"{len(differences)} of {line_count} lines differ", *differences])
