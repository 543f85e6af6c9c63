# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs clients, monitors and rounds of faults on a cluster of stores.py, and records the history."""

import concurrent.futures
import contextlib
import random
import re
import threading
import time

from boot.run import say
from boot.system import backups, commands, counts, monitors
from boot.system.clients import PROBE_KEY, Clients
from boot.system.commands import SERVICE_TIMEOUT_S
from boot.system.history import History
from boot.system.model import GRACE_S, KEEP_LAST, RETAINED_PREFIX
from boot.system.rounds import DISK_FAILURES, FAULTS
from oci import make_image
from waiting import LabError, wait_for

SCHEDULE = 'every = "60s";'
GC_SETTINGS = f"""{SCHEDULE} grace = "{GRACE_S}s"; settle = "10s"; untagged = "40s"; keep_deleted = "50s";
    retention = ( {{ repositories = "{RETAINED_PREFIX}*"; keep_last = {KEEP_LAST}; }} );"""
# A fault outlasts two intervals of that schedule. The end of the run demands a complete collection.
GC_CODES = {"gc-overdue", "gc-unconfirmed"}
RECOVERY_TIMEOUT_S = 240
WRITER_PAUSE_S = 2


class Runner:
    def __init__(self, store, seed, pause_s=WRITER_PAUSE_S, cache=None):
        self.store, self.pause_s, self.cache = store, pause_s, cache
        self.cluster, self.seed, self.history = store.cluster, seed, History()
        self.clients = Clients(store.client.using(timeout_s=20), self.history)

    @contextlib.contextmanager
    def _in_background(self, *workers):
        """Each worker is a generator and the pause between its steps. An exception in one fails the run."""
        has_ended = threading.Event()

        def work(steps, pause_s):
            with contextlib.closing(steps):
                while not has_ended.wait(pause_s):
                    next(steps)

        with concurrent.futures.ThreadPoolExecutor(len(workers)) as pool:
            futures = [pool.submit(work, *worker) for worker in workers]
            try:
                yield
            finally:
                has_ended.set()
        for future in futures:
            future.result()

    def _load(self):
        cache_readers = [(self.cache.reader(self.history, random.Random(self.seed)), 3)] if self.cache else []
        canceller = (self.clients.canceller(random.Random(f"{self.seed} cancel")), 2 * self.pause_s)
        listers = [(self.clients.lister(), 2 * self.pause_s)] if self.clients.large_repositories else []
        return self._in_background(
            *listers,
            *cache_readers,
            (self.clients.writer(random.Random(f"{self.seed} web"), "web"), self.pause_s),
            (self.clients.writer(random.Random(f"{self.seed} api"), "api"), self.pause_s),
            (self.clients.reader(random.Random(self.seed)), self.pause_s / 2),
            (self.clients.recycler(monitors.make_deletion_check(self.cluster, self.store.port)), self.pause_s),
            *([canceller] if self.store.survives_cancellation else []),
            (self.clients.idler(), 1),
            (self.clients.prober(), 0.7),
            (self.clients.prober(), 1),
            (monitors.watch_health(self.cluster, self.history), 3),
            (monitors.watch_verdicts(self.cluster, self.history), 2),
        )

    def _wait_for_service(self):
        """The checker reports a timeout as an outage. Returns whether a client was served."""
        since = self.history.now()

        def is_served():
            return any(probe.value and probe.start > since for probe in self.history.select("read", "probe"))

        with contextlib.suppress(LabError):
            return wait_for("a served client", is_served, SERVICE_TIMEOUT_S, 0.5)
        return False

    def _wait_for_disk_notice(self, fault, victim, console):
        pattern = f"{victim.node_name}.*storage disk"
        if fault == "full_disk" and hasattr(victim, "metadata_disk"):
            # Garage can still record deletions, so the disk has not failed.
            pattern = f"storage is full on {victim.node_name}"
        elif fault == "lost_drive":
            pattern, console = "on this node.*storage-drive-offline", victim

        def is_named():
            return re.search(pattern, console.output("reghactl", "show", "health")[1])

        with self.history.record("notice", fault, victim.node_name), contextlib.suppress(LabError):
            wait_for("health to name the disk", is_named, SERVICE_TIMEOUT_S, 1)

    def _recover(self, fault):
        with self.history.record("recovery", fault) as event:
            try:
                self.store.wait_until_redundant()
                self.cluster.wait_healthy(RECOVERY_TIMEOUT_S, GC_CODES)
                wait_for("a push after the fault", lambda: commands.push_new_image(self.clients), SERVICE_TIMEOUT_S, 1)
            except LabError as error:
                event.error = str(error)
        return not event.error

    def _operate(self, step, node):
        time.sleep(max(0, -step.command_lead_s))
        return commands.COMMANDS[step.command](self.clients, node)

    def _do_duties(self, step, node):
        def do(name):
            with self.history.record("duty", name, node.node_name) as event:
                event.error = "" if commands.DUTIES[name](self.clients, node) else "failed"

        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(do, step.duties))

    def _select_nodes(self, step):
        """Returns the node that gets the fault, and another Backup for the operator."""
        active = self.cluster.active()
        backups = [node for node in self.cluster.members if node is not active]
        victim = (self.cluster.nodes | {"Active": active, "Backup": backups[step.backup_index]})[step.role]
        others = [node for node in backups if node is not victim]
        return victim, others[(step.backup_index + 1) % len(others)]

    def _play(self, step):
        """Returns whether the cluster has recovered."""
        victim, console = self._select_nodes(step)
        say(f"{time.strftime('%T')} {step.fault} on {victim.node_name}, {step.command} on {console.node_name}")
        with self.history.record("round", step.fault), concurrent.futures.ThreadPoolExecutor(1) as pool:
            command = pool.submit(self._operate, step, console)
            time.sleep(max(0, step.command_lead_s))
            role = "Active" if victim.has_vip() else "Backup"  # The command may have moved the VIP.
            fault = FAULTS[step.fault](self.cluster, victim)
            with self.history.record("fault", step.fault, victim.node_name, role), fault:
                ends_at = time.monotonic() + step.seconds
                if step.fault in DISK_FAILURES:
                    self._wait_for_disk_notice(step.fault, victim, console)
                time.sleep(max(0, ends_at - time.monotonic()))
                if self._wait_for_service():
                    self._do_duties(step, console)
            has_recovered = self._recover(step.fault)
            if not command.result() and has_recovered:
                commands.COMMANDS[step.command](self.clients, console)
        for node in self.cluster.members:
            monitors.measure_daemons(node, self.history)
        monitors.sample_counts(self.cluster, self.history)
        return has_recovered

    def _sample_settled_counts(self):
        """No client is active, so the counts must soon include every request. The checker reports a timeout."""
        if not any(any(sample.value.values()) for sample in self.history.select("counts")):
            return  # Debian's registry writes no access records.

        def have_settled():
            sample = monitors.sample_counts(self.cluster, trial := History(self.history.events), "settled")
            return all(sample.value.values()) and not list(counts.find_differences(trial))

        with contextlib.suppress(LabError):
            wait_for("the counts of all requests", have_settled, SERVICE_TIMEOUT_S, 1)
        monitors.sample_counts(self.cluster, self.history, "settled")

    def _finish(self):
        """Without the schedule, the store is at rest after one more collection."""
        node = self.cluster.members[0]
        script = f"sed -i 's/{SCHEDULE}//' /etc/regha/regha.conf; reghactl apply"
        commands.run_script(self.clients, node, "end-schedule", script)
        wait_for("a complete collection", lambda: commands.collect(self.clients, node), RECOVERY_TIMEOUT_S, 5)
        self._sample_settled_counts()
        self.clients.read_everything()
        self._sample_settled_counts()
        if self.cache:
            self.cache.read_everything(self.history)
        commands.verify(self.clients, node)
        backups.read_snapshots(self.store.boot_spare, self.history)

    def run(self, rounds):
        self.store.set_up(GC_SETTINGS, self.history)
        wait_for("the first image", lambda: self.clients.push("push", PROBE_KEY, make_image("probe")).value, 120, 1)
        self.store.fill(self.clients)
        if self.cache:
            self.cache.add()
        with self._in_background((monitors.watch_removals(self.cluster, self.history), 0.2)):
            monitors.sample_counts(self.cluster, self.history)
            with self._load():
                has_recovered = all(self._play(step) for step in rounds)
            if has_recovered:
                self._finish()
