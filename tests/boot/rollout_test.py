# SPDX-License-Identifier: GPL-2.0-or-later
"""The memory that the recommended cluster needs for clients that are slower than its store."""

import contextlib
import time

import pytest

from registry_client import Command, digest, make_image

pytestmark = pytest.mark.long
MIB = 1 << 20
DOWNLOAD_COUNT, MEASURED_S = 30, 5


def used_mib(node):
    lines = node.shell("for pid in $(pidof garage docker-registry); do grep RssAnon /proc/$pid/status; done")
    return sum(int(line.split()[1]) for line in lines.splitlines()) / 1024


def test_memory_of_a_download(recommended):
    image = make_image("large", 40 * MIB)
    recommended.client.push("large", "v0", image)
    before = sum(recommended.on_all(used_mib))
    with contextlib.ExitStack() as stack:
        commands = [
            stack.enter_context(contextlib.closing(Command(recommended.client, "large"))) for _ in range(DOWNLOAD_COUNT)
        ]
        downloads = [command.begin_download(digest(image.blobs[-1])) for command in commands]
        time.sleep(MEASURED_S)
        each_mib = (sum(recommended.on_all(used_mib)) - before) / DOWNLOAD_COUNT
        assert digest(downloads[0].read()) == digest(image.blobs[-1])
    assert each_mib <= 12
    return f"{each_mib:.1f} MiB per download"
