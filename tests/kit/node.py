# SPDX-License-Identifier: GPL-2.0-or-later
"""A node of the cluster: MinIO, regha and what it starts, on a machine of their own."""
import json
import os
import pathlib
import re
import signal

import kernel
from lab import ADDRESSES, VIP
from machine import Machine, is_fork
from registry import Registry
from registry_client import CONNECTION_ERRORS, RegistryClient
from waiting import PATIENCE_S, LabError, wait_for

DAEMONS = ("reghad", "regha-vrrp", "regha-net", "regha-launcher")
NOT_RUNNING = 3  # the exit status of reghactl
SANITIZER = {"ASAN_OPTIONS": "detect_leaks=1:abort_on_error=1", "UBSAN_OPTIONS": "print_stacktrace=1"}


class Answer:
    def __init__(self, status, headers, body, taken_ns):
        self.status, self.headers, self.body, self.taken_ns = status, headers, body, taken_ns


class Node(Machine):
    def __init__(self, lab, name, registry=None):
        self._lab = lab
        self.registry = registry or Registry()
        self.address = ADDRESSES[name]
        self.disk = lab.ram / f"disk-{name}"
        self.disk.mkdir(exist_ok=True)
        kernel.mount("tmpfs", str(self.disk), "tmpfs", options="mode=755,size=3g")
        self.etc = lab.give_etc(name)
        mounts = [["bind", str(self.etc), "/etc"], ["bind", str(self.disk), "/srv"],
                  ["bind", str(lab.shared), "/media"], *self.registry.mounts()]
        if (lab.build / "bin").is_dir():
            # First, because the other mounts hide a checkout below /srv or /media.
            mounts.insert(0, ["bind", str(lab.build / "bin"), "/usr/local/sbin"])
        state = self.disk / "state"  # what a node remembers outlives a power-off, as its objects do
        state.mkdir(exist_ok=True)
        mounts += [["bind", str(state), "/var/lib"], ["tmpfs", "/run", "mode=755,size=64m"],
                   ["tmpfs", "/tmp", "mode=1777,size=256m"]]
        super().__init__(name, mounts)
        self.init = None
        self._is_starting = False  # the lab has started or killed reghad, and has had no answer since

    def power_on(self):
        self._lab.switch_on(self, self.address)

    def power_off(self):
        """Power off without warning. Returns the instant (CLOCK_MONOTONIC ns)."""
        instant = self._lab.cut_power(self)
        self.init = None
        return instant

    def log(self, name):
        return self._lab.logs / f"{self.name}-{name}.log"

    def log_text(self, name="regha"):
        try:
            return self.log(name).read_text(errors="replace")
        except OSError:
            return ""

    # Files of this node only; the cluster writes the same to all.
    def write(self, path, text, mode=0o644, group=None):
        target = pathlib.Path(str(self.etc) + path.removeprefix("/etc"))
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_text(text)
        target.chmod(mode)
        if group:
            self.run("chgrp", group, path) if self.is_on else None

    # regha
    def start(self, *options):
        """regha-init and, through it, the four daemons, each as its own user."""
        self.init = self.spawn("/usr/local/sbin/regha-init", *options, log=self.log("regha"),
                               environment=SANITIZER)
        self._is_starting = True

    def stop(self, seconds=PATIENCE_S):
        """Orderly: what systemctl stop does, so without a drain. Returns the instant it was asked for."""
        instant = kernel.now_ns()
        self.init.send(signal.SIGINT)
        status = self.init.wait(seconds)
        self.init = None
        if status != 0:
            raise LabError(f"{self.name}: regha-init ended with status {status}")
        return instant

    def pid_of(self, process):
        """A daemon's fork can outlive a killed daemon, and must not be taken for its successor."""
        return next((pid for pid in self.pids(process) if process not in (*DAEMONS, "regha-issuer") or not is_fork(pid)), None)

    def regha_pids(self):
        """regha-init and the daemons, without their short-lived forks, which have the same names."""
        return [pid for name in ("regha-init", *DAEMONS) if (pid := self.pid_of(name))]

    def wait_pid(self, process, seconds=PATIENCE_S, other_than=None):
        def there():
            pid = self.pid_of(process)
            return pid if pid and pid != other_than else None
        return wait_for(f"{process} on {self.name}", there, seconds, every=0.005)

    def kill(self, process, number=signal.SIGKILL):
        """Returns (instant, pid)."""
        pid = self.pid_of(process)
        if not pid:
            raise LabError(f"{self.name}: no {process} to kill")
        instant = kernel.now_ns()
        os.kill(pid, number)
        self._is_starting |= process == "reghad"
        return instant, pid

    def registry_pid(self):
        return self.pid_of(self.registry.process)

    def holds_vip(self, address=VIP):
        return self.is_on and self.has_address(address)

    def ctl(self, *words, check=True, seconds=PATIENCE_S):
        """A command that must succeed waits for a reghad that is starting: it has a pid before it has its socket."""
        def answers():
            return self.run("/usr/local/sbin/reghactl", "show", "info", check=False).returncode != NOT_RUNNING

        if check and self._is_starting and self.init is not None:
            wait_for(f"reghad on {self.name} to answer", answers)
            self._is_starting = False
        return self.run("/usr/local/sbin/reghactl", *words, check=check, seconds=seconds)

    def ctl_json(self, *words):
        text = self.ctl("-j", *words).stdout
        try:
            return json.loads(text)
        except ValueError:
            raise LabError(f"{self.name}: reghactl -j {' '.join(words)} is no JSON: {text[:200]}") from None

    def wait_can_hand_over(self, router, target):
        """The Active node learns only from a later heartbeat that the target has become eligible."""
        words = ("switchover", router, "to", target.name, "--dry-run")
        wait_for(f"{self.name} to accept {target.name} as its successor",
                 lambda: self.ctl(*words, check=False).returncode == 0, 60, every=0.1)

    def own_health(self):
        """The lines of `show health`, without those that repeat the problems of other nodes."""
        lines = self.ctl("show", "health", check=False).stdout.splitlines()
        return [line.lstrip() for line in lines if not re.match(r" *\w+: [^:]* reports?: ", line)]

    def health_codes(self, own=False):
        """The set of codes in `show health`; with `own`, without those that other nodes report."""
        return {issue["code"] for issue in self.ctl_json("show", "health") if not (own and issue["from_peer"])}

    def http(self, method, port, path, seconds=10, host="127.0.0.1"):
        """One request from the node itself; None when nothing answers in time."""
        begun = kernel.now_ns()
        try:
            answer = RegistryClient(self, f"{host}:{port}", timeout_s=seconds).send(method, path)
        except CONNECTION_ERRORS:
            return None
        return Answer(answer.status, dict(answer.getheaders()), answer.body.decode(errors="replace"), kernel.now_ns() - begun)

    def wait_http_status(self, path, status):
        """Waits for this status from reghad's HTTP port."""
        wait_for(f"status {status} for {path} on {self.name}",
                 lambda: getattr(self.http("GET", 9651, path), "status", None) == status, 30, every=0.1)

    def metrics(self):
        """{name with labels: value} of this node; an empty one when nothing answers."""
        answer = self.http("GET", 9651, "/metrics", seconds=10)
        found = {}
        for line in (answer.body if answer and answer.status == 200 else "").splitlines():
            if line and not line.startswith("#"):
                series, _, value = line.rpartition(" ")
                found[series] = float(value)
        return found

    def metric(self, name, **labels):
        """Sum of all series of that name whose labels include these."""
        words = [f'{key}="{value}"' for key, value in labels.items()]
        return sum(value for series, value in self.metrics().items()
                   if series.partition("{")[0] == name and all(word in series for word in words))


class Sampler:
    """Memory and processor time of processes, from /proc."""

    def __init__(self, pids):
        self.pids = list(pids)
        self.tick_s = 1 / os.sysconf("SC_CLK_TCK")

    def memory_kb(self, field):
        total = 0
        for pid in self.pids:
            for line in pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines():
                if line.startswith(field + ":"):
                    total += int(line.split()[1])
        return total

    def cpu_s(self):
        """User and system time to the nanosecond where the scheduler's own count can be read."""
        total = 0.0
        for pid in self.pids:
            for task in os.listdir(f"/proc/{pid}/task"):
                try:
                    total += int(pathlib.Path(f"/proc/{pid}/task/{task}/schedstat").read_text().split()[0]) / 1e9
                except OSError:
                    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
                    total += (int(fields[11]) + int(fields[12])) * self.tick_s
        return total
