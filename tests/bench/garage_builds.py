# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares Garage programs on one recommended cluster, to show what a patch gains. Needs root.

The programs take turns, and each figure is the median of the rounds. Then each checks all blocks once, as in a
catch-up. The monitor is stopped, so that no catch-up follows a restart.
"""

import argparse
import pathlib
import re
import statistics

from bench.large_layers import delay_flushes, seconds_of, wait_for_garage
from bench.single_registry import MB, Side
from boot.recommended import RecommendedCluster
from boot.storage_steps import eventually, garage_metric
from waiting import wait_for

LAYER_BYTES = [25 * MB] * 4


def run_program(cluster, program):
    def restart(node):
        unit = f"[Service]\nExecStart=\nExecStart={program} --config /etc/garage.toml server\n"
        node.write("/etc/systemd/system/garage.service.d/program.conf", unit)
        node.shell("systemctl daemon-reload; systemctl restart garage")

    cluster.on_all(restart)
    for node in cluster.members:
        wait_for("all servers", lambda: garage_metric(node, "cluster_healthy") == 1, 180, 0.3)
    eventually(cluster.client.pull, "app", "small")
    # The delayed checks of one program's blocks would slow down another program.
    cluster.members[0].shell("garage repair --all-nodes --yes clear-resync-queue")


def peak_mib(node):
    """Without the mapped files, because the database grows from turn to turn."""
    sizes = dict(re.findall(r"(\w+):\s+(\d+) kB", node.shell(f"cat /proc/{node.pid('garage')}/status")))
    return (int(sizes["VmHWM"]) - int(sizes["RssFile"])) / 1024


def measure_transfers(side):
    figures = {"ms for a small push": side.skopeo_ms(True), "ms to push 100 MB": side.skopeo_ms(True, LAYER_BYTES)}
    wait_for_garage(side.nodes)
    figures["ms to pull it"] = statistics.median(side.pull_ms() for _ in range(2))
    figures["peak MiB of all servers"] = sum(map(peak_mib, side.nodes))
    return figures


def check_blocks(node):
    def count_checks():
        return garage_metric(node, "block_resync_counter") or 0

    goal = count_checks() + garage_metric(node, "block_rc_size")
    node.shell("garage worker set resync-tranquility 0; garage repair --yes blocks")
    wait_for("all checks", lambda: count_checks() >= goal, 120, 0.3)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", nargs="+", type=lambda name: pathlib.Path(name).resolve(strict=True))
    parser.add_argument("--flush-ms", type=float, default=1)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    results = {program: [] for program in options.programs}
    with RecommendedCluster(nspawn_options={f"--bind-ro={program.parent}" for program in results}) as cluster:
        cluster.can_delay_flushes = True
        first = cluster.create().members[0]
        cluster.on_all(lambda node: node.shell("systemctl stop regha-monitor.path regha-monitor.service"))
        side = Side(cluster.members, cluster.client)
        delay_flushes(cluster.members, options.flush_ms)
        for program in options.programs * options.rounds:
            run_program(cluster, program)
            results[program].append(measure_transfers(side))
            print(program, *map(round, results[program][-1].values()), flush=True)
        for program, rounds in results.items():
            run_program(cluster, program)
            print(f"{program}:")
            for title in rounds[0]:
                print(f"  {title}: {statistics.median(figures[title] for figures in rounds):.0f}")
            count, seconds = garage_metric(first, "block_rc_size"), seconds_of(lambda: check_blocks(first))
            print(f"  s to check {count:.0f} blocks: {seconds:.1f}", flush=True)


if __name__ == "__main__":
    main()
