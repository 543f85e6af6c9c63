# SPDX-License-Identifier: GPL-2.0-or-later
"""The faults of the whole-system test, and how a seed mixes them with commands."""

import contextlib
import itertools
import os
import random
import signal
import typing

from boot import faults
from boot.recommended import find_join_line
from boot.system.checker import ALL_NODES_OFF, NO_FAULT
from boot.system.monitors import DAEMONS, find_processes, is_removing
from waiting import wait_for

ROLES = ("Active", "Backup")
DISK_FAILURES = ("hung_disk", "read_only_disk", "disk_errors", "full_disk", "lost_drive")


class Round(typing.NamedTuple):
    fault: str
    role: str  # or a node's name
    command: str
    seconds: float = 0  # The fault also lasts until clients are served again, and the duties have ended.
    command_lead_s: float = 0  # The command starts this long before the fault; if negative, after it.
    backup_index: int = 0
    duties: tuple = ()  # The names of commands.DUTIES that run while the fault lasts.


class Plan(typing.NamedTuple):
    """What the rounds on one cluster are made of."""

    faults: tuple
    commands: tuple
    backup_count: int
    duties: tuple = ((),)  # The rounds take these in turn.


@contextlib.contextmanager
def power_off_all(cluster, _):
    cluster.on_all(lambda node: node.cut_power())
    cluster.on_all(lambda node: node.power_on())
    yield


@contextlib.contextmanager
def replacement(cluster, node):
    node.cut_power()
    node.reinstall()
    yield
    node.power_on()
    survivor = next(member for member in cluster.members if member is not node)
    node.shell(find_join_line(survivor.shell(f"reghactl node replace {node.node_name}")))


@contextlib.contextmanager
def killed_collector(cluster, node):
    def find_deleting_collector():
        collectors = list(find_processes(node, "regha-gc"))
        if not collectors:
            node.status("systemd-run", "--collect", "reghactl", "gc")
        return is_removing(cluster) and collectors

    for _, directory in wait_for("a collector that deletes", find_deleting_collector, 300, 1):
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(directory.name), signal.SIGKILL)
    yield


def on_node(fault, *arguments):
    return lambda _, node: fault(node, *arguments)


def list_garage_faults():
    yield NO_FAULT, on_node(contextlib.nullcontext)
    yield ALL_NODES_OFF, power_off_all
    yield "replacement", replacement
    yield "killed_collector", killed_collector
    for fault in (
        *(faults.power_off, faults.reboot, faults.stall, faults.starved_cpu),
        *(faults.isolation, faults.partition, faults.cannot_send, faults.cannot_receive, faults.firewall),
        *(faults.slow_disk, faults.hung_disk, faults.read_only_disk, faults.disk_errors, faults.full_disk),
    ):
        yield fault.__name__, on_node(fault)
    for service in (*DAEMONS, "garage", "registry"):
        unit = "regha-registry@*" if service == "registry" else service
        yield f"crash:{service}", on_node(faults.crash, unit)
        yield f"hang:{service}", on_node(faults.hang, unit)
    for service in ("reghad", "regha-issuer", "garage"):
        yield f"stop:{service}", on_node(faults.stop, service)


def list_minio_faults():
    for fault in faults.killed_minio, faults.hung_minio, faults.cut_off_minio, faults.rejected_minio, faults.lost_drive:
        yield fault.__name__, on_node(fault)
    yield "crash:minio", on_node(faults.crash, "minio")


FAULTS = dict([*list_garage_faults(), *list_minio_faults()])
GARAGE_FAULTS = tuple(dict(list_garage_faults()))
MINIO_FAULTS = (
    *dict(list_minio_faults()),
    *(NO_FAULT, ALL_NODES_OFF, "killed_collector", "power_off", "reboot", "stall", "isolation", "partition"),
    *("crash:reghad", "crash:registry", "hang:registry"),
)


def mix(seed, plan, roles=ROLES):
    """Yields rounds without end. Each fault occurs on each role before one is repeated."""
    generator = random.Random(seed)
    cases = list(itertools.product(plan.faults, roles))
    commands = itertools.cycle(generator.sample(plan.commands, len(plan.commands)))
    duties = itertools.cycle(plan.duties)
    while True:
        for fault, role in generator.sample(cases, len(cases)):
            is_momentary = fault.startswith(("crash", "killed_collector", ALL_NODES_OFF))
            seconds = 3 if is_momentary else generator.uniform(16, 24)
            lead_s, backup_index = generator.uniform(-4, 3), generator.randrange(plan.backup_count)
            yield Round(fault, role, next(commands), seconds, lead_s, backup_index, next(duties))
