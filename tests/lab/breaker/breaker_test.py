# SPDX-License-Identifier: GPL-2.0-or-later
"""Storage peers fall silent, and reads go on. Faults that are not the store's must open no breaker."""
import signal

import pytest

import breaker_faults
import breaker_harmless as harmless
import kernel
from breaker_faults import WIDE_MS
from breaker_harmless import wait_armed
from scenario import require
from waiting import wait_for


def test_power_off(cluster, repeat):
    return breaker_faults.power_off(cluster, repeat)


def test_frozen_minio(cluster, repeat):
    return breaker_faults.frozen_minio(cluster, repeat)


def rules_of(node):
    """Whether anything is cut off now, as the kernel has it."""
    done = node.run("nft", "list", "table", "inet", "regha_breaker", check=False)
    return "expires" in done.stdout


def end_of_rules(cluster, primary, victim, strike):
    """ms from the strike at regha on the primary until nothing is cut off there."""
    wait_armed(cluster)
    cluster.minio.server(victim).send(signal.SIGSTOP)
    try:
        wait_for("the breaker to open", lambda: rules_of(primary), 30, every=0.05)
        begun = kernel.now_ns()
        strike(primary)
        # The kernel forgets an element by its own clock, and it is looked at without pause.
        wait_for("what was cut off to be let go", lambda: not rules_of(primary), every=0.002)
        return (kernel.now_ns() - begun) / 1e6
    finally:
        harmless.signal_all(primary, signal.SIGCONT)
        cluster.minio.server(victim).send(signal.SIGCONT)
        cluster.wait_whole()


def test_dies_open(cluster):
    """regha dies or stands still on a node while it cuts a peer off: nothing of it lives on."""
    primary = cluster.wait_primary()
    spans = {}
    for at, (name, strike) in enumerate((
            ("reghad frozen", lambda node: node.kill("reghad", signal.SIGSTOP)),
            ("all of it frozen", lambda node: harmless.signal_all(node, signal.SIGSTOP)))):
        victims = [node for node in cluster.nodes if node is not primary]
        spans[name] = end_of_rules(cluster, primary, victims[at % len(victims)], strike)
        primary = cluster.wait_primary()
    require(max(spans.values()) < WIDE_MS, f"a rule lived on: {spans}")
    return "the last rule went: " + ", ".join(f"{name} {span:.0f} ms" for name, span in spans.items()) + " later"


def test_short_cuts(cluster):
    """With 500 ms 5 ms are left until a breaker may open: harmless_test.py has those, for a quiet machine."""
    return harmless.blinks(cluster, 3, 300)


@pytest.mark.parametrize("fault", [harmless.each_killed, harmless.all_killed, harmless.stopped, harmless.upgraded,
                                   harmless.minio_restarted])
def test_harmless(cluster, fault):
    return fault(cluster)
