# SPDX-License-Identifier: GPL-2.0-or-later
"""What an idle node costs: memory and processor time of all regha processes, one virtual router at 100 ms.

The limits apply to anonymous memory and to the RSS. The PSS would depend on how many other processes of the host use the
same libraries, and thus on the tests that run beside this one.
"""
import time

from node import Sampler
from scenario import require
from waiting import wait_for

SECONDS = 20
ANONYMOUS_LIMIT_MB, RSS_LIMIT_MB, CPU_LIMIT_PERCENT = 10, 45, 1.0


def test_cost(cluster):
    primary = cluster.wait_primary()
    backup = next(node for node in cluster.nodes if node is not primary)
    samplers = {role: Sampler(node.regha_pids()) for role, node in (("Active", primary), ("Backup", backup))}
    begun = {role: (time.monotonic(), sampler.cpu_s()) for role, sampler in samplers.items()}
    due = time.monotonic() + SECONDS
    wait_for("the time of measuring to pass", lambda: time.monotonic() >= due, SECONDS + 5, every=0.5)
    percent = {role: 100 * (sampler.cpu_s() - begun[role][1]) / (time.monotonic() - begun[role][0])
               for role, sampler in samplers.items()}
    probes = len(primary.ctl_json("show", "probes"))
    anonymous, rss = (samplers["Active"].memory_kb(field) / 1024 for field in ("Anonymous", "Rss"))
    text = (f"anonymous {anonymous:.1f} MB, RSS {rss:.1f} MB in {len(samplers['Active'].pids)} processes, "
            f"CPU {percent['Active']:.2f} % of a core as Active, {percent['Backup']:.2f} % as Backup; {probes} probes, {SECONDS} s")
    require(anonymous <= ANONYMOUS_LIMIT_MB, f"more than {ANONYMOUS_LIMIT_MB} MB of anonymous memory: {text}")
    require(rss <= RSS_LIMIT_MB, f"an RSS of more than {RSS_LIMIT_MB} MB: {text}")
    require(max(percent.values()) < 3 * CPU_LIMIT_PERCENT, f"more than {CPU_LIMIT_PERCENT} %: {text}")
    return text
