#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Command lines have the meaning and the exit status that they had in an earlier release.

lines_test.py BUILD [RELEASE [--all]]. --all adds the files *-long.txt. Needs root. Exit status 77: skipped.
"""

import sys

import lines_stage
import stage


def count_differences(nodes: lines_stage.Stage) -> int:
    line_count = difference_count = 0
    for path in nodes.prepare_files(is_complete="--all" in sys.argv):
        for command, recorded, found, output in nodes.run_file(path):
            line_count += 1
            if not recorded or recorded - found:
                difference_count += 1
                print(f"FAILED {path.name}: {command.strip()}")
                print("    missing:", *sorted(recorded - found))
                print("    new:", *sorted(found - recorded))
                print(f"    output: {output[-300:]!r}", flush=True)
    stage.check("the release has lines", line_count > 0)
    print(f"{nodes.kept.name}: {difference_count} of {line_count} lines differ")
    return difference_count


if __name__ == "__main__":
    stage.main(count_differences, "lines", lines_stage.Stage)
