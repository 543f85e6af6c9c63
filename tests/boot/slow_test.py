# SPDX-License-Identifier: GPL-2.0-or-later
"""A slow cluster serves as well as it does without regha's reactions, and hung registries are still restarted."""

import collections
import concurrent.futures
import contextlib
import dataclasses
import http.client
import itertools
import re
import time

import pytest

from boot.faults import nft_table, starved_cpu
from boot.run import say
from boot.slow_store import store_proxy
from oci import make_image
from registry_client import REQUEST_ERRORS
from waiting import wait_for

pytestmark = pytest.mark.long

REPOSITORY, TAG = "app/slow", "1"
LOAD_S = 45  # A registry that counted as hung would be restarted within this time.
REQUESTS_PER_S = 2
CPU_FRACTION = 0.05
RECOVERY_S = 30
PROBE_TIMEOUT_S = 2
ATTEMPTS = 5
STARVED_ATTEMPTS = 20  # A busy host cuts most attempts, and chance must not decide the comparison.
SHORTEST_DELAY_S = 0.4


@dataclasses.dataclass
class Outcome:
    results: collections.Counter
    slowest_s: float
    recovery_s: float

    def __str__(self):
        return f"{dict(self.results)}, slowest {self.slowest_s:.1f} s, healthy after {self.recovery_s:.0f} s"


@pytest.fixture(scope="module")
def cluster(recommended):
    recommended.client.push(REPOSITORY, TAG, make_image("slow"))
    return recommended


@pytest.fixture(scope="module")
def proxies(cluster):
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(store_proxy(node)) for node in cluster.members]


def registry_pid(node):
    return node.show_json("registries")[0]["pid"]


def time_request(client, attempts):
    """Returns the result of each attempt, and their duration.

    Late adverts move the VIP of starved nodes, also during a pause. That cuts logins at random, so only a
    connection that was cut is retried. A refused one, an error status or a timeout is final.
    """
    started, results = time.monotonic(), []
    for _ in range(attempts):
        try:
            client.resolve(REPOSITORY, TAG)
            results.append("served")
        except (ConnectionResetError, http.client.IncompleteRead):
            results.append("cut")
        except REQUEST_ERRORS as error:
            results.append(type(error).__name__)
        if results[-1] != "cut":
            break
    return results, time.monotonic() - started


def send_requests(client, attempts):
    """The rate does not depend on the responses, so that every run offers the same load."""
    count, futures = LOAD_S * REQUESTS_PER_S, []
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        for _ in range(count):
            futures.append(pool.submit(time_request, client, attempts))
            time.sleep(1 / REQUESTS_PER_S)
    return [future.result() for future in futures]


def measure(cluster, faults, is_paused, check, attempts):
    cluster.wait_healthy()
    with contextlib.ExitStack() as stack:
        if is_paused:
            stack.callback(cluster.on_all, lambda node: node.shell("reghactl resume"))
            cluster.on_all(lambda node: node.shell("reghactl pause"))
        for fault in faults:
            stack.enter_context(fault)
        results, durations = zip(*send_requests(cluster.client, attempts), strict=True)
        check()
    ended = time.monotonic()
    cluster.wait_healthy()
    outcome = Outcome(collections.Counter(itertools.chain(*results)), max(durations), time.monotonic() - ended)
    say(f"{'paused' if is_paused else 'automatic'}: {outcome}")
    return outcome


def compare_with_pause(cluster, make_faults, check=lambda: None, attempts=ATTEMPTS):
    pids = cluster.on_all(registry_pid)
    automatic = measure(cluster, make_faults(), False, check, attempts)
    assert cluster.on_all(registry_pid) == pids, "a working registry was restarted"
    assert automatic.recovery_s <= RECOVERY_S
    paused = measure(cluster, make_faults(), True, check, attempts)
    assert automatic.results["served"] >= 0.95 * paused.results["served"] > 0
    return f"{automatic}; paused: {paused}"


@pytest.mark.parametrize("delay_s", [SHORTEST_DELAY_S, 0.6, 2, 5])
def test_slow_storage(cluster, proxies, delay_s):
    """A manifest takes three reads, so with short delays only the probe that also reads a blob times out."""
    def check_health():
        if delay_s == SHORTEST_DELAY_S:
            probes = [probe for node in cluster.members for probe in node.show_json("probes")]
            assert any("unreadable: no response in" in str(probe) for probe in probes), probes
            assert not any("may fail" in node.shell("reghactl show health || true") for node in cluster.members)
        for node in cluster.members:
            status, text = node.http_get("/health")
            assert status == 200, text
            metrics = node.http_get("/metrics")[1]
            assert not re.search(r'regha_health_issues\{code="registry-vip-pulls-failing"\} [1-9]', metrics)
            if delay_s >= PROBE_TIMEOUT_S:
                assert 'regha_health_issues{code="registry-slow"} 0' not in metrics

    return compare_with_pause(cluster, lambda: [proxy.delay(delay_s) for proxy in proxies], check_health)


def test_starved_processors(cluster):
    return compare_with_pause(cluster, lambda: [starved_cpu(node, CPU_FRACTION) for node in cluster.members],
                              attempts=STARVED_ATTEMPTS)


def test_hung_registries_restart_one_at_a_time(cluster):
    """The probes get no response from processes that still run. Stopped processes would be killed at once."""
    cluster.wait_healthy()
    hung_pids = {node: registry_pid(node) for node in cluster.members}
    hangs = {node: contextlib.ExitStack() for node in cluster.members}
    stopped_after_s, replaced_after_s = {}, {}

    def are_all_replaced():
        for node, hung_pid in hung_pids.items():
            pid, elapsed_s = registry_pid(node), time.monotonic() - started
            if pid != hung_pid:
                stopped_after_s.setdefault(node, elapsed_s)
                hangs[node].close()
            if pid and pid != hung_pid:
                replaced_after_s.setdefault(node, elapsed_s)
        return len(replaced_after_s) == len(hung_pids)

    for node, hang in hangs.items():
        hang.enter_context(nft_table(node.name, "inet hang", [("input", "ip daddr 127.0.0.1 tcp dport 5000 drop")]))
    started = time.monotonic()
    wait_for("new registry processes", are_all_replaced, 240, 1)
    for earlier, later in itertools.pairwise(stopped_after_s):
        assert stopped_after_s[later] > replaced_after_s[earlier] - 3  # The nodes are polled one after the other.
    cluster.wait_healthy()
    cluster.client.pull(REPOSITORY, TAG)
    return "replaced after " + ", ".join(f"{seconds:.0f} s" for seconds in replaced_after_s.values())
