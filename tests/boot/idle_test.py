# SPDX-License-Identifier: GPL-2.0-or-later
"""Without clients, the recommended cluster neither wears its disks nor fills its journals.

REGHA_LAB_SECONDS sets the duration of the measurement. 3600 includes the probes' rare writes and log lines.
"""

import os
import pathlib
import time

import pytest

from machine import wait_for
from registry_client import make_image

MEASURED_S = int(os.environ.get("REGHA_LAB_SECONDS", "240"))
WRITE_INTERVAL_S = 5
SECTOR_BYTES, WRITTEN_SECTORS_FIELD = 512, 6

pytestmark = pytest.mark.long


def written_bytes(node):
    device = node.disk.path.stat().st_dev
    statistics = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text()
    return int(statistics.split()[WRITTEN_SECTORS_FIELD]) * SECTOR_BYTES


def write_probe_age_s(node):
    return node.show_json("probes", "bucket-write")["age_seconds"] or 0


def wait_until_resting(cluster):
    def is_resting():
        return min(cluster.on_all(write_probe_age_s)) > 6 * WRITE_INTERVAL_S

    wait_for("the write probes to rest", is_resting, 400, 2)


def test_idle_nodes_write_and_log_little(recommended):
    wait_until_resting(recommended)
    recommended.on_all(lambda node: node.disk.flush())
    before, start = recommended.on_all(written_bytes), int(time.time())
    time.sleep(MEASURED_S)
    after = recommended.on_all(written_bytes)
    journals = recommended.on_all(lambda node: node.journal(f"--since=@{start}"))

    daily_gb = max(new - old for old, new in zip(before, after, strict=True)) / MEASURED_S * 86400 / 1e9
    messages = [entry["MESSAGE"] for entry in max(journals, key=len)]
    print(f"the busiest node wrote {daily_gb:.2f} GB a day, and logged in {MEASURED_S} s: {messages[:20]}")
    assert daily_gb < 2
    assert len(messages) / MEASURED_S * 3600 < 20


def test_push_wakes_the_write_probe_of_every_node(recommended):
    def wait_for_write_probes():
        start = time.monotonic()

        def have_run():
            elapsed_s = time.monotonic() - start
            return max(recommended.on_all(write_probe_age_s)) < elapsed_s

        wait_for("a write probe on each node", have_run, 30, 0.2)

    wait_until_resting(recommended)
    recommended.client.pull("regha/any", "latest")
    assert min(recommended.on_all(write_probe_age_s)) > WRITE_INTERVAL_S
    pushed_at = time.monotonic()
    recommended.client.push("app", "1", make_image("app"))
    print(f"age of the last write probes after the push: {recommended.on_all(write_probe_age_s)}")
    for _ in range(3):
        wait_for_write_probes()
    wait_until_resting(recommended)
    print(f"the probes rested again within {time.monotonic() - pushed_at:.0f} s")
