# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs store_driver.c."""

import collections
import subprocess
import tempfile

from paths import BUILD

DRIVER = BUILD / "tests/store_driver"
Result = collections.namedtuple("Result", "error progress_count message lines")


def run(yaml, *words, fail_at=0):
    with tempfile.NamedTemporaryFile("w") as config:
        config.write("version: 0.1\n" + yaml.removeprefix("version: 0.1\n"))
        config.flush()
        output = subprocess.check_output([DRIVER, config.name, str(fail_at), *map(str, words)], text=True, timeout=300)
    *lines, summary = output.splitlines()
    error, count, message = summary.split(" ", 2)
    return Result(int(error), int(count), message.strip(), lines)
