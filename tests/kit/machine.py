# SPDX-License-Identifier: GPL-2.0-or-later
"""A machine of the lab: a network, mount, pid and host name namespace of its own.

Everything started on it is killed by the kernel when its first process is, and that one dies with the
lab, so nothing can be left behind. Its namespaces have no name and no file: they go with the last process.
"""
import contextlib
import json
import os
import pathlib
import signal
import subprocess

import kernel
from base_machine import ENVIRONMENT, BaseMachine
from waiting import PATIENCE_S, LabError, wait_for

FOLDER = pathlib.Path(__file__).resolve().parent
PYTHON = "/usr/bin/python3"
PF_FORKNOEXEC = 0x40  # in the flags of /proc/PID/stat


def send_signal(pids, number):
    """Skips processes that have exited since they were listed."""
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def start_ticks(pid):
    """When `pid` was started, to tell it from a later process of the same number; None: gone."""
    try:
        text = pathlib.Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return None
    return text.rpartition(")")[2].split()[19]


def is_fork(pid):
    """Whether the process has not executed a program since it was forked. It then has its parent's name."""
    try:
        text = pathlib.Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return True
    return bool(int(text.rpartition(")")[2].split()[6]) & PF_FORKNOEXEC)


class Process:
    """A program running on a machine; `pid` is the host's number for it."""

    def __init__(self, enter, pid, argv):
        self._enter, self.pid, self.argv = enter, pid, argv

    def poll(self):
        return self._enter.poll()

    def send(self, number):
        if number == signal.SIGCONT:
            self._enter.send_signal(number)  # nsenter stops when its child does
        try:
            os.kill(self.pid, number)
        except ProcessLookupError:
            pass

    def wake(self):
        """nsenter stands still with the program it started, and does not go on with it."""
        if self._enter.poll() is None:
            self._enter.send_signal(signal.SIGCONT)

    def wait(self, seconds=PATIENCE_S):
        self.wake()
        try:
            return self._enter.wait(seconds)
        except subprocess.TimeoutExpired:
            raise LabError(f"{self.argv[0]} did not end within {seconds} s") from None

    def stop(self, seconds=5):
        """TERM, and KILL for what does not listen. Returns the status."""
        self.send(signal.SIGTERM)
        self.wake()
        try:
            return self._enter.wait(seconds)
        except subprocess.TimeoutExpired:
            self.send(signal.SIGKILL)
            return self._enter.wait(seconds)


class Machine(BaseMachine):
    def __init__(self, name, mounts=()):
        self.name, self._mounts = name, list(mounts)
        self.pid = None
        self._anchor = None
        self._spawned = []

    def switch_on(self):
        """Make the namespaces and mounts. Nothing runs there yet but what holds them."""
        self._anchor = subprocess.Popen(
            [PYTHON, str(FOLDER / "anchor.py"), str(os.getpid()), self.name, json.dumps(self._mounts)],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, start_new_session=True, env=ENVIRONMENT)
        line = self._anchor.stdout.readline()
        if not line:
            raise LabError(f"cannot make the namespaces of {self.name}: are you root?")
        self.pid = int(line)
        self._pid_namespace = os.stat(f"/proc/{self.pid}/ns/pid").st_ino

    @property
    def is_on(self):
        return self.pid is not None

    @property
    def is_running(self):
        """Has power: its first process lives."""
        return self.is_on and self._anchor.poll() is None

    def kill_all(self):
        """Every process of the machine at once, by the kernel; switch_off() waits until they are gone."""
        os.kill(self.pid, signal.SIGKILL)
        self._wake()

    def _wake(self):
        for process in self._spawned:
            process.wake()

    def _is_gone(self):
        """The first process ends when nobody is left, and each nsenter soon after the program it started."""
        self._wake()
        return self._anchor.poll() is not None and all(process.poll() is not None for process in self._spawned)

    def switch_off(self):
        if self._anchor is None:
            return
        if self.pid is None:
            self._anchor.kill()
        elif self.is_running:
            with contextlib.suppress(ProcessLookupError):
                self.kill_all()
        wait_for(f"the processes of {self.name} to end", self._is_gone, every=0.005)
        self._spawned.clear()
        self._anchor.stdout.close()
        self._anchor = self.pid = None

    def enter(self, *argv):
        return ["/usr/bin/nsenter", "--target", str(self.pid), "--mount", "--uts", "--ipc", "--net", "--pid",
                "--", *map(str, argv)]

    def spawn(self, *argv, log=None, environment=None, stdin=subprocess.DEVNULL):
        """Start a program; its output is appended to the file `log`."""
        words = [str(word) for word in argv]
        output = open(log, "ab") if log else subprocess.DEVNULL
        enter = subprocess.Popen(self.enter(*words), stdin=stdin, stdout=output, stderr=subprocess.STDOUT,
                                 env={**ENVIRONMENT, **(environment or {})}, start_new_session=True)
        if log:
            output.close()
        children = pathlib.Path(f"/proc/{enter.pid}/task/{enter.pid}/children")

        def child():
            if enter.poll() is not None:
                return -1
            try:
                return int((children.read_text().split() or [0])[0])
            except OSError:
                return 0
        pid = wait_for(f"{words[0]} to start on {self.name}", child, every=0.001)
        self._spawned.append(Process(enter, pid if pid > 0 else enter.pid, words))
        return self._spawned[-1]

    def inside_network(self):
        return kernel.inside_network(self.pid)

    def processes(self):
        """{pid of the host: name} of all that runs on the machine, zombies left out."""
        found = {}
        for entry in os.listdir("/proc"):
            if not entry.isdigit():
                continue
            try:
                if os.stat(f"/proc/{entry}/ns/pid").st_ino != self._pid_namespace:
                    continue
                with open(f"/proc/{entry}/stat", encoding="utf-8", errors="replace") as stat:
                    head, _, tail = stat.read().rpartition(")")
            except OSError:
                continue
            if tail.split()[0] not in "ZX":
                found[int(entry)] = head.partition("(")[2]
        found.pop(self.pid, None)
        return found

    def pids(self, name):
        """Pids of the host whose name is `name` (the kernel keeps 15 characters), oldest first."""
        # Process IDs wrap around several times during a check, so their order is not that of age.
        started = ((start_ticks(pid), pid) for pid, comm in self.processes().items() if comm == name[:15])
        return [pid for _, pid in sorted((int(ticks), pid) for ticks, pid in started if ticks)]

    def has_address(self, address):
        """Kernel truth, without starting a program."""
        try:
            routes = pathlib.Path(f"/proc/{self.pid}/net/fib_trie").read_text()
        except OSError:
            return False
        # Table local only: every node has a route in another one for an address whose ports are shared out.
        lines = routes.partition("Local:\n")[2].partition("\nId ")[0].splitlines()
        return any(line.strip() == f"|-- {address}" and "/32 host LOCAL" in after
                   for line, after in zip(lines, lines[1:]))
