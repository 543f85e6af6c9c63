# SPDX-License-Identifier: GPL-2.0-or-later
"""The order of the scenarios in tests/check, and how many run at a time.

Three scenarios run at a time, because most of them mainly wait. At most two of them are heavy: they boot machines or
keep clients busy. Two heavy scenarios can saturate a slow machine, and a failover is then correct behaviour. Those that
check when the VIP moves therefore run beside light ones only. The longest start first, so that all lanes end together.
"""
import time

from check_run import Aside

LANES, HEAVY_LANES = 3, 2

# Approximate seconds. A scenario that is not listed counts as light, with DEFAULT_S.
DEFAULT_S = 25
HEAVY_S = {
    "boot/package": 320,
    "boot/keepalived": 400,
    "boot/system": 230,
    "boot/rolling_upgrade": 200,
    "boot/switch": 180,
    "boot/own_garage": 170,
    "lab/gc/gc": 150,
    "boot/units": 120,
    "boot/defaults": 120,
    "sanitized lab/failover/kill": 110,
    "boot/operate": 140,
    "lab/transfers/operations": 90,
    "lab/config/membership": 90,
    "lab/failover/switchover": 90,
    "boot/launcher": 80,
    "lab/breaker/breaker": 80,
    "lab/failover/failover": 70,
    "boot/kept_store": 60,
    "boot/directory": 60,
    "lab/share/registry": 60,
    "lab/storage/store": 55,
    "lab/config/trial": 50,
    "lab/gc/online": 45,
    "lab/transfers/roles": 45,
    "lab/config/shared_config": 45,
    "distribution 2: lab/failover/failover": 30,
}
CHECKS_FAILOVER = {name for name in HEAVY_S if "/failover/" in name}
LIGHT_S = {
    "lab/config/shared_faults": 165,
    "sanitized lab/robustness/wrong_input": 140,
    "lab/config/bundle": 90,
    "lab/config/access": 70,
    "lab/share/share": 80,
    "lab/config/roles": 55,
    "lab/gc/failure": 50,
    "lab/share/hosts": 50,
    "lab/install/migration": 50,
    "lab/storage/storage": 45,
    "lab/config/recovery": 45,
    "lab/install/containers": 45,
    "lab/storage/power_failure": 40,
    "lab/storage/s3": 35,
    "lab/network/networks": 30,
    # The files that are no scenarios.
    "plain supervisord/setup/recordings": 100,
    "plain supervisord/settings/forms": 60,
    "plain interop/matrix": 55,
    "plain supervisord/setup/cluster": 55,
    "sanitized vrrp/net/namespaces": 170,
    "sanitized supervisord/backup/program": 170,
    "sanitized supervisord/admin/files": 130,
    "sanitized supervisord/setup/switch": 130,
    "sanitized supervisord/gc/retention": 130,
    "sanitized supervisord/backup/recovery": 115,
    "sanitized supervisord/gc/property": 110,
    "sanitized kept/shared": 105,
    "sanitized vrrp/namespace": 100,
    "sanitized supervisord/gc/real": 90,
    "sanitized supervisord/admin/tls": 85,
    "sanitized supervisord/gc/program": 80,
    "sanitized registry-launcher/real": 70,
    "sanitized supervisord/backup/versions": 65,
    "sanitized kept/node": 65,
    "sanitized vrrp/conflicts": 65,
    "sanitized supervisord/gc/verify": 60,
    "sanitized vrrp/versions": 45,
    "sanitized vrrp/virtual_mac": 35,
}


def longest_first(jobs):
    return sorted(jobs, key=lambda job: -{**HEAVY_S, **LIGHT_S}.get(job[0], DEFAULT_S))


def heavy_lane_count(name):
    return HEAVY_LANES if name in CHECKS_FAILOVER else int(name in HEAVY_S)


def next_job(waiting, running, lane_count=LANES):
    """The first of the waiting names that may start beside the running ones, or None."""
    heavy = sorted((name for name in waiting if name in HEAVY_S), key=heavy_lane_count)
    light = [name for name in waiting if name not in HEAVY_S]
    if len(running) >= lane_count:
        return None
    if heavy and sum(map(heavy_lane_count, [*running, heavy[0]])) <= HEAVY_LANES:
        return heavy[0]
    return light[0] if light else None


def run_in_lanes(summary, jobs, builds=None, lane_count=LANES):
    """`builds` has a future for the name of each job that must wait for a build."""
    waiting, running, builds = dict(jobs), {}, builds or {}
    while waiting or running:
        ready = [name for name in waiting if name not in builds or builds[name].done()]
        while name := next_job([each for each in ready if each in waiting], running, lane_count):
            running[name] = Aside(name, waiting.pop(name))
        for name in [name for name, job in running.items() if job.has_ended()]:
            running.pop(name).join(summary)
        time.sleep(0.1)
