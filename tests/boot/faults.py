# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults of one booted node. Each is a context manager that repairs the fault at its end."""

import contextlib
import itertools
import os
import pathlib
import shutil
import tempfile
import threading

from boot.nspawn_machine import own_cgroups
from boot.recommended import ADDRESSES
from processes import run
from waiting import wait_for

CPU_PERIOD_US = 100_000
CPU_CONTROLLER_V1 = pathlib.Path("/sys/fs/cgroup/cpu")


def unified_cgroup(node):
    return next(path for path in own_cgroups(node.name) if (path / "cgroup.freeze").exists())


def process_ids(node):
    """The machine's processes, as the test sees them."""
    pids = []
    for directory, _, _ in os.walk(unified_cgroup(node)):
        with contextlib.suppress(OSError):  # A unit can end meanwhile.
            pids += pathlib.Path(directory, "cgroup.procs").read_text().split()
    return pids


# -- the machine ---------------------------------------------------------------------------------


@contextlib.contextmanager
def power_off(node):
    node.cut_power()
    yield
    node.power_on()


@contextlib.contextmanager
def reboot(node):
    node.shut_down()
    yield
    node.power_on()


@contextlib.contextmanager
def stall(node):
    """No process runs, but the kernel answers."""
    control = unified_cgroup(node) / "cgroup.freeze"
    with contextlib.ExitStack() as undo:
        undo.callback(control.write_text, "0")
        control.write_text("1")
        yield


def move_processes(pids, cgroup):
    for pid in pids:
        with contextlib.suppress(OSError):  # The process has ended, or is a real-time one, which no quota limits.
            (cgroup / "cgroup.procs").write_text(pid)


def remove_cgroup(cgroup):
    def is_removed():
        move_processes((cgroup / "cgroup.procs").read_text().split(), cgroup.parent)
        with contextlib.suppress(OSError):
            cgroup.rmdir()
        return not cgroup.exists()

    wait_for(f"the removal of {cgroup}", is_removed)


@contextlib.contextmanager
def starved_cpu(node, fraction=0.05):
    quota_us = int(fraction * CPU_PERIOD_US)
    with contextlib.ExitStack() as undo:
        if CPU_CONTROLLER_V1.is_dir():
            cgroup = CPU_CONTROLLER_V1 / node.name
            cgroup.mkdir()
            undo.callback(remove_cgroup, cgroup)
            move_processes(process_ids(node), cgroup)
            (cgroup / "cpu.cfs_quota_us").write_text(str(quota_us))
        else:
            limit = unified_cgroup(node) / "cpu.max"
            assert limit.exists(), f"needs the cpu controller in {limit.parents[1]}/cgroup.subtree_control"
            undo.callback(limit.write_text, "max")
            limit.write_text(f"{quota_us} {CPU_PERIOD_US}")
        yield


# -- the network ---------------------------------------------------------------------------------


@contextlib.contextmanager
def nft_table(namespace, table, rules_by_hook):
    nft = ("ip", "netns", "exec", namespace, "nft")
    chains = [f"chain {hook} {{ type filter hook {hook} priority 0; {rules}; }};" for hook, rules in rules_by_hook]
    run(*nft, f"table {table} {{ {' '.join(chains)} }}")
    try:
        yield
    finally:
        run(*nft, f"delete table {table}")


def drop_in_switch(node, *matches):
    rules = [(hook, f'{direction} "{node.switch_port}" drop') for hook, direction in matches]
    return nft_table(node.lan.name, f"bridge fault_{node.node_name}", rules)


def cannot_send(node):
    return drop_in_switch(node, ("prerouting", "iifname"))


def cannot_receive(node):
    return drop_in_switch(node, ("postrouting", "oifname"))


def isolation(node):
    return drop_in_switch(node, ("prerouting", "iifname"), ("postrouting", "oifname"))


def partition(node):
    """The node loses its peers. The clients are on the switch itself, so they still reach every node."""
    return drop_in_switch(node, ("forward", "iifname"), ("forward", "oifname"))


def firewall(node):
    """The default of common firewalls: only replies, loopback and ICMP get in."""
    rules = "ct state { established, related } accept; iifname lo accept; meta l4proto icmp accept; drop"
    return nft_table(node.name, "inet firewall", [("input", rules)])


# -- the storage disk ----------------------------------------------------------------------------


@contextlib.contextmanager
def repeated(action, pause_s):
    """`action` receives the event that ends the repetition."""
    has_ended = threading.Event()

    def repeat():
        while not has_ended.wait(pause_s):
            action(has_ended)

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()


def slow_disk(node, delay_s=0.5):
    """Each write waits for up to `delay_s`."""

    def delay_writes(has_ended):
        with node.disk.frozen():
            has_ended.wait(delay_s)

    return repeated(delay_writes, delay_s / 10)


@contextlib.contextmanager
def full_disk(node):
    """Another program takes all free space at once, and then whatever becomes free."""
    with tempfile.TemporaryFile(dir=node.disk.path) as file:
        node.disk.fill(file)
        with repeated(lambda _: node.disk.fill(file), 0.3):
            yield


@contextlib.contextmanager
def no_inodes(node):
    with tempfile.TemporaryDirectory(dir=node.disk.path) as directory:
        with contextlib.suppress(OSError):
            for number in itertools.count():
                os.mknod(f"{directory}/{number}")
        yield


def hung_disk(node):
    return node.disk.frozen()


@contextlib.contextmanager
def read_only_disk(node):
    """A reset of the machine repairs the file system."""
    node.disk.turn_read_only()
    yield
    node.cut_power()
    node.power_on()


@contextlib.contextmanager
def disk_errors(node):
    """A reset of the machine repairs the file system."""
    node.disk.cut()
    yield
    node.cut_power()
    node.power_on()


# -- one service ---------------------------------------------------------------------------------


@contextlib.contextmanager
def crash(node, unit):
    node.run("systemctl", "kill", "--kill-who=main", "--signal=SIGKILL", unit)
    yield


@contextlib.contextmanager
def kill(node, unit):
    """Unlike after a crash, systemd does not restart the service."""
    node.shell(f"systemctl kill --kill-who=main --signal=SIGKILL {unit}; systemctl stop {unit}")
    yield
    node.shell(f"systemctl start {unit}")


@contextlib.contextmanager
def hang(node, unit):
    node.run("systemctl", "kill", "--kill-who=main", "--signal=SIGSTOP", unit)
    yield
    node.status("systemctl", "kill", "--signal=SIGCONT", unit)  # A watchdog may have replaced the process.


@contextlib.contextmanager
def stop(node, unit):
    node.run("systemctl", "--no-block", "stop", unit)
    yield
    node.shell(f"systemctl start {unit}")


# -- MinIO ---------------------------------------------------------------------------------------
# After each of these, MinioCluster.wait_for_all_drives() waits until the store can bear the next one.


def killed_minio(node):
    return kill(node, "minio")


def hung_minio(node):
    return hang(node, "minio")


def cut_off_minio(node, verdict="drop"):
    """A firewall separates the server from its peers. It still answers clients, and every request to the VIP."""
    peers = ", ".join(address for address in ADDRESSES.values() if address != node.address)
    sent = f"ip daddr {{ {peers} }} tcp dport 9000 {verdict}"
    received = f"ip saddr {{ {peers} }} ip daddr {node.address} tcp dport 9000 {verdict}"
    return nft_table(node.name, "inet cut_off_minio", [("output", sent), ("input", received)])


def rejected_minio(node):
    return cut_off_minio(node, "reject with tcp reset")


@contextlib.contextmanager
def lost_drive(node):
    """The server keeps running without its drive. It then gets an empty one, which it formats and heals."""
    node.run("mount", "-t", "tmpfs", "-o", "ro", "lost", "/srv/minio")
    yield
    for entry in node.drive.iterdir():
        shutil.rmtree(entry)
    node.run("umount", "--lazy", "/srv/minio")
