# SPDX-License-Identifier: GPL-2.0-or-later
"""The order of the scenarios in tests/check, and how many run at a time.

Two scenarios of any kind run at a time. A third one runs beside them if it is light: it mostly waits, and uses less
than about a fifth of a processor. The longest start first, so that all lanes end together.
"""
import time

from check_run import Aside

# Approximate seconds. A scenario that is not listed counts as heavy, with DEFAULT_S.
DEFAULT_S = 45
HEAVY_S = {
    "boot/system": 260,
    "boot/package": 260,
    "lab/failover/kill": 130,
    "boot/own_garage": 130,
    "boot/units": 120,
    "boot/operate": 60,
    "lab/transfers/operations": 90,
    "lab/config/membership": 90,
    "lab/failover/switchover": 90,
    "boot/launcher": 80,
    "lab/breaker/breaker": 80,
    "lab/failover/failover": 70,
    "boot/kept_store": 60,
    "lab/gc/gc": 60,
    "lab/share/registry": 60,
    "lab/storage/store": 55,
    "lab/config/trial": 50,
}
LIGHT_S = {
    "lab/config/shared_faults": 165,
    "lab/robustness/wrong_input": 115,
    "lab/config/bundle": 90,
    "lab/share/share": 80,
    "lab/gc/failure": 50,
    "lab/share/hosts": 50,
    "lab/install/migration": 50,
    "lab/storage/storage": 45,
    "lab/storage/s3": 35,
    "lab/network/networks": 30,
    "lab/config/lagging_node": 25,
    "lab/health/hosts": 20,
    "lab/network/families": 15,
    "lab/storage/storage_settings": 15,
    "lab/storage/missing_mount": 10,
    "lab/selftest/lab": 10,
    "lab/config/restore": 10,
    "lab/failover/groups": 5,
    "lab/network/hosts": 5,
    "lab/robustness/edges": 5,
}


def longest_first(jobs):
    return sorted(jobs, key=lambda job: -{**HEAVY_S, **LIGHT_S}.get(job[0], DEFAULT_S))


def next_job(waiting, running):
    """The first of the waiting names that may start beside the running ones, or None."""
    heavy = [name for name in waiting if name not in LIGHT_S]
    light = [name for name in waiting if name in LIGHT_S]
    if len(running) >= 3:
        return None
    if heavy and sum(name not in LIGHT_S for name in running) < 2:
        return heavy[0]
    return light[0] if light else None


def run_in_lanes(summary, jobs):
    waiting, running = dict(jobs), {}
    while waiting or running:
        while name := next_job(waiting, running):
            running[name] = Aside(name, waiting.pop(name))
        for name in [name for name, job in running.items() if job.has_ended()]:
            running.pop(name).join(summary)
        time.sleep(0.1)
