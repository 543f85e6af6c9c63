# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs several registry programs side by side on a booted cluster's first node, and compares them."""

import random
import shutil
import ssl
import statistics
from collections.abc import Callable

from boot.recommended import RecommendedCluster
from registry_client import RegistryClient
from waiting import wait_for

FIRST_PORT = 6000
START = """process=$(dirname "$(grep -lsx registry /proc/[0-9]*/comm | head -n 1)")
mapfile -d '' variables <$process/environ
mapfile -d '' words <$process/cmdline
variables+=(REGISTRY_HTTP_ADDR=:$port REGISTRY_HTTP_DEBUG_ADDR=)
systemd-run "${variables[@]/#/--setenv=}" /usr/local/bin/variant-$port "${words[@]:1}"
"""


def start_variants(cluster: RecommendedCluster, programs: dict[str, str]) -> dict[str, RegistryClient]:
    """Each program gets the arguments and the environment of the node's own registry, and another port."""
    node, clients = cluster.members[0], {}
    tls = ssl.create_default_context(cadata=node.read("/etc/regha/ca.crt"))
    tls.check_hostname = False  # The certificate names the VIP.
    for port, (name, program) in enumerate(programs.items(), FIRST_PORT):
        shutil.copy(program, node.path(f"/usr/local/bin/variant-{port}"))
        node.shell(f"port={port}; {START}")
        wait_for(name, lambda: node.try_shell(f"exec 3<>/dev/tcp/127.0.0.1/{port}")[0] == 0, 60, 0.2)
        clients[name] = cluster.client.using(host=f"{node.address}:{port}", tls=tls)
    return clients


def take_turns(variants: dict[str, object], title: str, measure: Callable[..., float], round_count: int) -> None:
    """The gain is the median, over the rounds, of the share of a variant's time that the shipped program saves."""
    results = {name: [] for name in variants}
    for _ in range(round_count):
        for name in random.sample(list(variants), len(variants)):
            results[name].append(measure(variants[name]))
    print(f"{title}, {round_count} rounds")
    for name, times in results.items():
        gain = statistics.median(1 - ours / other for ours, other in zip(results["shipped"], times, strict=True))
        print(f"  {name}: {statistics.median(times):.2f} ({min(times):.2f} to {max(times):.2f}), gain {gain:.0%}")
