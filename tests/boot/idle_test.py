# SPDX-License-Identifier: GPL-2.0-or-later
"""Without clients, or with few pushes, the recommended cluster neither wears its disks nor fills its journals.

REGHA_LAB_SECONDS sets the duration of the measurement. 3600 includes the probes' rare writes and log lines.
"""

import os
import re
import time

import pytest

from oci import make_image
from registry_client import StatusError
from waiting import wait_for

MEASURED_S = int(os.environ.get("REGHA_LAB_SECONDS", "240"))
WRITE_INTERVAL_S = 5
IDLE_AGE_S = 200  # Longer than any rest between small pushes.
PUSH_PERIOD_S, SMALL_LAYER_BYTES = 120, 5_000_000
COST_SAMPLES = 3

pytestmark = pytest.mark.long


def written_bytes(node):
    node.disk.flush()
    return node.disk.written_bytes()


def count_write_probes(cluster):
    counts = cluster.on_all(lambda node: node.metric_values("regha_probe_duration_seconds_count", '"bucket-write"'))
    return int(sum(count for (count,) in counts))


def write_probe_age_s(node):
    return node.show_json("probes", "bucket-write")["age_seconds"] or 0


def wait_until_resting(cluster, seconds=2 * WRITE_INTERVAL_S):
    wait_for("the write probes to rest", lambda: min(cluster.on_all(write_probe_age_s)) > seconds, 900, 2)


def test_idle_nodes_write_and_log_little(recommended):
    wait_until_resting(recommended, IDLE_AGE_S)
    before, start = recommended.on_all(written_bytes), int(time.time())
    time.sleep(MEASURED_S)
    after = recommended.on_all(written_bytes)
    journals = recommended.on_all(lambda node: node.journal(f"--since=@{start}"))

    daily_gb = max(new - old for old, new in zip(before, after, strict=True)) / MEASURED_S * 86400 / 1e9
    messages = [entry["MESSAGE"] for entry in max(journals, key=len)]
    print(f"the busiest node wrote {daily_gb:.2f} GB a day, and logged in {MEASURED_S} s: {messages[:20]}")
    assert daily_gb < 2
    assert len(messages) / MEASURED_S * 3600 < 20


def test_first_push_wakes_the_write_probe_of_every_node(recommended):
    wait_until_resting(recommended, IDLE_AGE_S)
    recommended.client.pull("regha/any", "latest")
    assert min(recommended.on_all(write_probe_age_s)) > WRITE_INTERVAL_S
    recommended.client.push("app", "1", make_image("app"))
    wait_for("a write probe on each node", lambda: max(recommended.on_all(write_probe_age_s)) < IDLE_AGE_S, every=0.2)


def request_push_token(cluster):
    """The client then gives up, so nothing is written."""
    with cluster.client.command("app") as command:
        command.request("PUT", "manifests/none", 400, body=b"")


def wake_and_rest(cluster):
    count = count_write_probes(cluster)
    request_push_token(cluster)
    wait_for("a write probe after a new token", lambda: count_write_probes(cluster) > count, every=0.5)
    wait_until_resting(cluster)


def measure_probe_bytes(cluster):
    """What one write probe costs the busiest disk, including everything else that the node writes meanwhile."""
    wait_until_resting(cluster)
    before, first_count = cluster.on_all(written_bytes), count_write_probes(cluster)
    for _ in range(COST_SAMPLES):
        wake_and_rest(cluster)
    written = max(new - old for old, new in zip(before, cluster.on_all(written_bytes), strict=True))
    return written / (count_write_probes(cluster) - first_count)


def test_probes_add_little_to_a_small_push_every_two_minutes(recommended):
    push_count = max(1, MEASURED_S // PUSH_PERIOD_S)
    wait_until_resting(recommended)
    first_count, started = count_write_probes(recommended), time.monotonic()
    for number in range(1, push_count + 1):
        recommended.client.push("app", f"v{number}", make_image(f"small {number}", SMALL_LAYER_BYTES))
        time.sleep(max(0, started + number * PUSH_PERIOD_S - time.monotonic()))
    probes_per_push = (count_write_probes(recommended) - first_count) / push_count

    probe_bytes = measure_probe_bytes(recommended)
    daily_gb = probes_per_push * probe_bytes * 86400 / PUSH_PERIOD_S / 1e9
    figure = f"{probes_per_push:.1f} probes of {probe_bytes / 1e6:.2f} MB per push: {daily_gb:.2f} GB a day"
    assert probes_per_push >= 1 and daily_gb < 5, figure
    return figure


def test_push_to_a_store_that_refuses_writes_wakes_the_probes(recommended):
    def count_read_only():
        return sum(recommended.on_all(lambda node: node.show_json("registries")[0]["readonly"]))

    node = recommended.members[0]
    key = re.search(r"GK[0-9a-f]{24}", node.shell("garage key list"))[0]
    wake_and_rest(recommended)
    node.shell(f"garage bucket deny --write --key {key} registry")
    started = time.monotonic()
    with pytest.raises(StatusError):
        recommended.push("app", "refused")
    wait_for("read-only registries", lambda: count_read_only() == len(recommended.members), 60, 0.5)
    seconds = time.monotonic() - started
    node.shell(f"garage bucket allow --write --key {key} registry")
    wait_for("writable registries", lambda: count_read_only() == 0, 120, 0.5)
    recommended.wait_healthy()
    recommended.push("app", "accepted")
    return f"read-only {seconds:.0f} s after the push began"
