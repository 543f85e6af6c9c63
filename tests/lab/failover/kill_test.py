# SPDX-License-Identifier: GPL-2.0-or-later
"""kill -9 of the registry and of each process of regha: what clients see, what stays, what comes back."""
import contextlib
import fcntl
import os
import pathlib
import signal
import time

import pytest

import kernel
from boot.disk import Disk
from cluster import Cluster
from lab import VIP
from machine import is_fork, send_signal
from meter import Asker
from node import DAEMONS
from scenario import require, spread
from waiting import wait_for


def configured():
    """Deaths that are a window apart are no crash loop; here the window is short."""
    return Cluster(configuration={"registry_extra": 'restart = { window = "2s"; }; '})


pytestmark = pytest.mark.cluster(make=configured)


def next_window():
    due = time.monotonic() + 2
    wait_for("the restart window to pass", lambda: time.monotonic() >= due)


class Watch:
    """Meters around a fault, and the promise that the address stayed."""

    def __init__(self, cluster, every_ms=10):
        self.cluster = cluster
        cluster.wait_serving()
        self.api = cluster.meter_api(every_ms=every_ms, is_patient=True)
        self.address = cluster.meter_address()
        self.begun = kernel.now_ns()
        self.api.wait_good(0, count=50)
        self.primary = cluster.wait_primary()  # Not earlier: on a busy machine, the VIP can move while a cluster starts.

    def settle(self, fault, count=100):
        self.api.wait_good(fault + 20_000_000, count=count)

    def end(self):
        self.api.stop()
        self.address.stop()

    def require_no_move(self):
        holders = [node.name for node in self.cluster.holders()]
        require(holders == [self.primary.name], f"the address moved from {self.primary.name} to {holders}")

    def require_no_failure(self):
        self.api.require_no_failure(self.begun)


def test_registry(cluster, repeat):
    runs = []
    for _ in range(repeat):
        watch = Watch(cluster)
        before = watch.primary.metric("regha_vrrp_transitions_total")
        fault, pid = watch.primary.kill(cluster.registry.process)
        watch.settle(fault)
        runs.append(watch.api.outage(fault))
        watch.end()
        watch.require_no_move()
        require(watch.primary.registry_pid() != pid, "the registry was not killed")
        require(watch.primary.metric("regha_vrrp_transitions_total") == before, "the virtual router changed its state")
        require(runs[-1].back_ms < 3000, f"/v2/ came back after {runs[-1].back_ms:.0f} ms")
        next_window()
    return f"/v2/ back after {spread([run.back_ms for run in runs])}, {runs[0].failed} requests failed, the address stayed"


def restart_daemon(cluster, name):
    watch = Watch(cluster)
    registry_pid = watch.primary.registry_pid()
    before = {each: watch.primary.pid_of(each) for each in DAEMONS}
    fault, pid = watch.primary.kill(name)
    back = watch.primary.wait_pid(name, other_than=pid)
    back_ms = (kernel.now_ns() - fault) / 1e6
    watch.settle(fault, count=200)
    seen = watch.address.outage(fault)
    watch.end()
    watch.require_no_move()
    watch.require_no_failure()
    after = {each: watch.primary.pid_of(each) for each in DAEMONS}
    require({**before, name: back} == after, f"other processes changed: {before} to {after}")
    require(watch.primary.registry_pid() == registry_pid, "the registry has another pid")
    return (f"back after {back_ms:.0f} ms, no request failed, the address stayed (longest ping gap "
            f"{seen.gap_ms:.0f} ms), registry pid as before")


@pytest.mark.long
@pytest.mark.parametrize("name", DAEMONS)
def test_one_daemon(cluster, name):
    """At the default interval, regha-vrrp has about 250 ms to restart. A busy machine can need more."""
    return restart_daemon(cluster, name)


def test_launcher_under_load(cluster):
    watch = Watch(cluster, every_ms=20)
    primary = watch.primary
    pid, lines = primary.registry_pid(), len(primary.log_text().splitlines())
    fault, launcher = primary.kill("regha-launcher")
    primary.wait_pid("regha-launcher", other_than=launcher)
    watch.settle(fault, count=150)
    watch.end()
    watch.require_no_failure()
    watch.require_no_move()
    require(primary.registry_pid() == pid, "the registry has another pid")
    wait_for("log lines to go on", lambda: len(primary.log_text().splitlines()) > lines)
    # The new launcher is not the parent of the old registry; it must still learn of its death.
    wait_for("the new launcher to report the registry",
             lambda: primary.metric("regha_registry_state", state="running") == 1)
    deaths = primary.metric("regha_registry_exits_total")
    died, _ = primary.kill(cluster.registry.process)
    wait_for("the registry to be back", lambda: primary.registry_pid() not in (None, pid))
    wait_for("the death to be counted", lambda: primary.metric("regha_registry_exits_total") == deaths + 1)
    next_window()
    return "same registry pid, no request failed, log lines went on, a later death of the registry was reported and mended"


STATE = "/var/lib/regha"


@contextlib.contextmanager
def state_on_own_disk(node, directory):
    disk = Disk(directory, 128)
    try:
        node.run("sh", "-ec", f"mount {disk.device} /mnt; cp -a {STATE}/. /mnt; umount /mnt")
        node.run("mount", disk.device, STATE)
        try:
            yield disk
        finally:
            node.run("umount", "--lazy", STATE)
    finally:
        disk.unmount()


def hung_jobs(node):
    """The children of any reghad that sleep in a frozen file system."""
    def is_hung(pid):
        with contextlib.suppress(OSError):
            return "percpu_rwsem_wait" in pathlib.Path(f"/proc/{pid}/wchan").read_text()
    return [pid for pid in node.pids("reghad") if is_fork(pid) and is_hung(pid)]


def saved_overrides(node):
    return (node.disk / "state/regha/operator").read_text()


def restart_reghad(node):
    node.wait_pid("reghad", other_than=node.kill("reghad")[1])
    node.ctl("show", "info")


def test_reghad_beside_a_child_that_hangs_on_the_disk(cluster, tmp_path):
    cluster.wait_serving()
    old = cluster.wait_primary()
    with state_on_own_disk(old, tmp_path) as disk:
        with disk.frozen():
            command = old.spawn("/usr/local/sbin/reghactl", "pause")
            hung = wait_for("a writer to hang", lambda: hung_jobs(old))
            restart_reghad(old)
            command.wait(30)
            assert "overrides-unsaved" in old.health_codes(own=True)
            # A restart would repair a registry that is only stopped.
            old.run("nft", "table inet hang { chain input { type filter hook input priority 0; tcp dport 5000 drop; }; }")
            try:
                wait_for("a failover", lambda: cluster.holders() not in ([], [old]), 90)
            finally:
                old.run("nft", "delete table inet hang")
            cluster.wait_serving()
            assert set(hung) <= set(hung_jobs(old))
        wait_for("the new reghad to save its state", lambda: "overrides-unsaved" not in old.health_codes(own=True))
        assert "paused 0 " in (disk.path / "operator").read_text()
    next_window()


def test_late_write_after_a_restart_of_reghad(cluster):
    """The test stands for the former reghad's writer, whose rename completes after the new reghad has read the file."""
    primary = cluster.wait_primary()
    node = next(each for each in cluster.nodes if each is not primary)
    node.ctl("drain")
    late = saved_overrides(node)
    node.ctl("ready")
    lock = os.open(node.disk / "state/regha", os.O_RDONLY)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX)
        restart_reghad(node)
        (node.disk / "state/regha/operator").write_text(late)
        assert "mode drained" in saved_overrides(node)
    finally:
        os.close(lock)
    wait_for("the new reghad to save its own state", lambda: "mode ready" in saved_overrides(node))


# Shorter where the same is run again, under sanitizers.
SECONDS = int(os.environ.get("REGHA_LAB_SECONDS", "60"))


def power_off_and_kill(cluster, kill):
    """The primary loses power; `kill(fault)` does its part within a second. Returns the outage and that instant."""
    watch = Watch(cluster)
    fault = watch.primary.power_off()
    killed = kill(watch.primary)
    successor = cluster.wait_primary(other_than=watch.primary)
    watch.settle(max(fault, killed))
    seen = watch.api.outage(fault)
    watch.end()
    require(cluster.holders() == [successor], "the address moved once more")
    cluster.revive(watch.primary)
    for node in cluster.nodes:
        node.wait_pid("reghad")
    return (f"killed {(killed - fault) / 1e6:.0f} ms after the power-off: /v2/ back {seen.back_ms:.0f} ms after the fault, "
            f"{(seen.ended_ns - killed) / 1e6:.0f} ms after the kill")


def test_reghad_of_the_successor(cluster):
    """At the worst moment: it has the address, and is about to start the registry."""
    def kill(primary):
        successor = cluster.wait_primary(other_than=primary)
        return successor.kill("reghad")[0]
    return power_off_and_kill(cluster, kill)


def test_reghad_of_all_backups(cluster):
    """While they wait for the silent primary."""
    def kill(primary):
        due = kernel.now_ns() + 100_000_000
        wait_for("100 ms", lambda: kernel.now_ns() >= due, every=0.002)
        return max(node.kill("reghad")[0] for node in cluster.nodes if node is not primary)
    return power_off_and_kill(cluster, kill)


def test_reghad_again_and_again(cluster, seconds=SECONDS):
    """Every two seconds, on all nodes at once."""
    watch = Watch(cluster)
    restarts, until = 0, time.monotonic() + seconds
    while time.monotonic() < until:
        for node in cluster.nodes:
            if node.pid_of("reghad"):
                node.kill("reghad")
                restarts += 1
        due = time.monotonic() + 2
        wait_for("the next round", lambda: time.monotonic() >= due)
    watch.settle(kernel.now_ns())
    watch.end()
    watch.require_no_move()
    watch.require_no_failure()
    return f"{restarts} kills in {seconds} s on four nodes: the address stayed, no request of {len(watch.api.records())} failed"


def test_no_reghad_at_all(cluster, seconds=SECONDS):
    """On all nodes reghad dies and cannot be started again: /bin/false is in its place."""
    for node in cluster.nodes:
        node.wait_pid("reghad")
    watch = Watch(cluster)
    program = "/usr/local/sbin/reghad"
    for node in cluster.nodes:
        node.run("mount", "--bind", "/bin/false", program)
    for node in cluster.nodes:
        node.kill("reghad")
    until = time.monotonic() + seconds
    wait_for("the end of the time without reghad", lambda: time.monotonic() >= until, seconds + 5, every=0.5)
    for node in cluster.nodes:
        node.run("umount", "--lazy", program)  # regha-init may be trying it right now
    for node in cluster.nodes:
        node.wait_pid("reghad")
    watch.settle(kernel.now_ns())
    watch.end()
    watch.require_no_failure()
    moved = "" if cluster.holders() == [watch.primary] else f", the address went to {cluster.primary().name}"
    return f"{seconds} s without any reghad: no request of {len(watch.api.records())} failed{moved}"


def test_everything_of_regha(cluster):
    """All processes of regha on the primary at once, regha-init too: only the kernel is left to silence the node."""
    watch = Watch(cluster)
    old = watch.primary
    asker = Asker(cluster, old, VIP)
    pids = old.regha_pids()
    fault = kernel.now_ns()
    send_signal(pids, signal.SIGKILL)
    successor = cluster.wait_primary_but(old)
    both = kernel.now_ns()
    wait_for(f"the kernel to drop the address of {old.name}", lambda: not old.holds_vip(), every=0.01)
    gone = kernel.now_ns()
    watch.settle(gone)
    watch.end()
    asker.stop()
    require_silence(asker)
    old.start()
    for name in DAEMONS:
        old.wait_pid(name)
    wait_for("the left-over registry to be stopped", lambda: not old.registry_pid())
    require(cluster.holders() == [successor], "the address moved once more")
    return (f"{successor.name} took over {(both - fault) / 1e6:.0f} ms after the kill; {old.name} was silent "
            f"{asker.silent_ms():.0f} ms after its last advert, and without the address {(gone - both) / 1e6:.0f} ms later; started again, {old.name} is a Backup and stopped the left-over registry")


def test_everything_frozen(cluster):
    """All processes of regha on the primary stand still for two seconds, and go on."""
    watch = Watch(cluster)
    old = watch.primary
    asker = Asker(cluster, old, VIP)
    pids = old.regha_pids()
    fault = kernel.now_ns()
    send_signal(pids, signal.SIGSTOP)
    try:
        successor = cluster.wait_primary_but(old)
        watch.settle(kernel.now_ns())
        due = time.monotonic() + 1
        wait_for("it to be asked for a second", lambda: time.monotonic() >= due)
    finally:
        send_signal(pids, signal.SIGCONT)
    wait_for(f"{old.name} to give the address up", lambda: not old.holds_vip())
    watch.settle(kernel.now_ns())
    seen = watch.api.outage(fault)
    watch.end()
    asker.stop()
    require_silence(asker)
    require(cluster.holders() == [successor], "the address moved once more")
    return (f"{old.name} was silent {asker.silent_ms():.0f} ms after its last advert, the registry was back after {seen}; "
            f"when it went on, {old.name} gave the address up and {successor.name} kept it")


@pytest.mark.cluster(make=lambda: Cluster(configuration={"interval": "500ms"}))
@pytest.mark.parametrize("name", DAEMONS)
def test_one_daemon_at_a_long_interval(cluster, name):
    return restart_daemon(cluster, name)


def require_silence(asker):
    """Guard and one advert interval, and a wide margin for a machine that is busy."""
    require(asker.silent_ms() < 1400, f"answers went on for {asker.silent_ms():.0f} ms after the last advert")
