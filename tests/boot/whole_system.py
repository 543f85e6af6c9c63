#!/usr/bin/env tests/python
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs clients, faults, commands and scheduled gc at once on a cluster, and checks the history.

The seed fixes the faults, the commands and the clients' choices, but not their timing. The default Garage is the
patched build, which is compiled once.
"""

import argparse
import contextlib
import itertools
import os
import pathlib
import signal
import sys
import tempfile
import time

from boot.keepalived_cluster import Design, KeepalivedCluster
from boot.package import make_package
from boot.production import ProductionCluster
from boot.recommended import ADDRESSES, FIRST_NODES, RecommendedCluster
from boot.system import backups, checker, report, rounds, stores
from boot.system.cache import Cache
from boot.system.history import History
from boot.system.runner import WRITER_PAUSE_S, Runner

MODES = ("active-standby", "active-active")


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--minutes", type=float, help="start rounds for this long; default: each fault once per role")
    faults = f"on Garage: {' '.join(rounds.GARAGE_FAULTS)}; on MinIO: {' '.join(rounds.MINIO_FAULTS)}"
    parser.add_argument("--faults", nargs="+", metavar="FAULT", help=faults)
    parser.add_argument("--roles", nargs="+", choices=(*rounds.ROLES, *ADDRESSES), default=rounds.ROLES)
    parser.add_argument(
        "--gap", type=float, default=checker.OUTAGE_LIMIT_S, metavar="SECONDS", help="the longest allowed outage"
    )
    parser.add_argument("--pause", type=float, default=WRITER_PAUSE_S, metavar="SECONDS", help="between two pushes")
    clusters = parser.add_mutually_exclusive_group()
    clusters.add_argument(
        "--production",
        action="store_true",
        help="use the production cluster with a cache and allowed_networks, from REGHA_PACKAGE or the last commit",
    )
    clusters.add_argument(
        "--minio", choices=MODES, help="use the four nodes with MinIO that regha-migrate(7) leaves, in this mode"
    )
    parser.add_argument("--versioned", action="store_true", help="with --minio, turn on the bucket's versioning")
    parser.add_argument("--out", type=pathlib.Path, metavar="DIRECTORY", help="save the history and the journals")
    parser.add_argument("--check", type=pathlib.Path, metavar="FILE", help="only check a saved history")
    options = parser.parse_args()
    plan = (stores.Minio if options.minio else stores.Garage).plan
    if unknown := [fault for fault in options.faults or () if fault not in plan.faults]:
        parser.error(f"this cluster has no fault {unknown[0]}")
    if not options.minio and (options.versioned or not set(options.roles) <= {*rounds.ROLES, *FIRST_NODES}):
        parser.error("--versioned and the node n4 need --minio")
    options.plan = plan._replace(faults=options.faults or plan.faults)
    return options


def select_rounds(options):
    mixed = rounds.mix(options.seed, options.plan, options.roles)
    if options.minutes is None:
        return itertools.islice(mixed, len(options.plan.faults) * len(options.roles))
    deadline = time.monotonic() + 60 * options.minutes
    return itertools.takewhile(lambda _: time.monotonic() < deadline, mixed)


def open_cluster(stack, options):
    if options.minio:
        return KeepalivedCluster(Design(options.minio), nspawn_options=stack.enter_context(backups.shared_mount()))
    if not options.production:
        return RecommendedCluster(nspawn_options=stack.enter_context(backups.shared_mount()))
    work = stack.enter_context(tempfile.TemporaryDirectory(prefix="regha-package-"))
    return ProductionCluster(pathlib.Path(os.environ.get("REGHA_PACKAGE") or make_package(work)))


def create_store(cluster, options):
    cluster.create()
    if not options.minio:
        return stores.Garage(cluster)
    cluster.migrate()
    cluster.wait_redundant()
    return stores.Minio(cluster, options.versioned)


def record(options):
    with contextlib.ExitStack() as stack, open_cluster(stack, options) as cluster:
        store = create_store(cluster, options)
        cache = None
        if options.production:
            cache = cluster.enter_context(Cache(cluster))
        runner = Runner(store, options.seed, options.pause, cache)
        try:
            runner.run(select_rounds(options))
        finally:
            if options.out:
                options.out.mkdir(parents=True, exist_ok=True)
                runner.history.save(options.out / "history.jsonl")
                for name, node in cluster.nodes.items():
                    (options.out / f"{name}.log").write_text(cluster.journal_text(node))
    return runner.history


def main():
    options = parse_options()
    os.environ.setdefault("REGHA_GARAGE", "crate")
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    history = History.load(options.check) if options.check else record(options)
    violations = checker.find_violations(history, options.gap)
    print(report.summarize(history, violations))
    return 1 if violations else 0


if __name__ == "__main__":
    sys.exit(main())
