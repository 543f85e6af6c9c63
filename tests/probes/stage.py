# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs real probes through print.c, and the programs that they ask. Its tests have the marker isolated("net")."""

import collections
import contextlib
import functools
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading
import time

import registry
from paths import BUILD
from vrrp.stalls import report_repeat
from waiting import PATIENCE_S, LabError, wait_for

Line = collections.namedtuple("Line", "name health outcome reason depth us text at")


class Printer:
    """The C program under test, and the lines that it has printed."""

    is_real_time = False
    started = []

    def __init__(self, program, *probes):
        self.process = subprocess.Popen([program, *probes], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.started.append(self.process)
        if self.is_real_time:
            with contextlib.suppress(PermissionError):
                os.sched_setscheduler(self.process.pid, os.SCHED_FIFO | os.SCHED_RESET_ON_FORK, os.sched_param(1))
        self.lines, self.end = [], None
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self):
        for text in self.process.stdout:
            words = text.rstrip("\n").split(" ", 6)
            if words[0] == "end":
                self.end = words
            else:
                self.lines.append(Line(*words, time.monotonic()))

    def wait(self, name, claim, seconds=PATIENCE_S, text="", **fields):
        """Waits for a new line of the probe `name` that has these fields and contains `text`."""
        begun = time.monotonic()

        def new_lines():
            return [line for line in self.lines if line.at >= begun and line.name == name]

        def is_wanted(line):
            return text in line.text and all(getattr(line, key) == value for key, value in fields.items())

        try:
            wait_for(claim, lambda: any(map(is_wanted, new_lines())), seconds, every=0.01)
        except LabError:
            raise LabError(f"{claim}: wanted {fields} {text!r}, last was {new_lines()[-1:]}") from None

    def wait_attempts(self, count):
        begun = len(self.lines)
        wait_for(f"{count} more attempts", lambda: len(self.lines) >= begun + count, 120)

    def status(self, key):
        lines = pathlib.Path(f"/proc/{self.process.pid}/status").read_text().splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith(key + ":"))

    def cpu_s(self):
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def stop(self):
        """Returns the number of callbacks that took over 20 ms, and the milliseconds and the name of the worst."""
        self.process.stdin.close()
        status = self.process.wait(10)
        self.reader.join(5)
        if status != 0 or self.end is None:
            raise LabError(f"print ended with {status}")
        return int(self.end[1]), int(self.end[2]) / 1000, " ".join(self.end[3:])


class Stage:
    """The files and processes of a test."""

    program = BUILD / "tests/probes_print"

    def __init__(self):
        self.children = []
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="regha-probes-"))

    def spawn(self, name, *argv, **environment):
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.folder), **environment}
        with open(self.folder / f"{name}.log", "ab") as log:
            child = subprocess.Popen(["/usr/bin/setpriv", "--pdeathsig", "KILL", "--", *argv],
                                     stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)
        self.children.append(child)
        return child

    def registry(self, name, port, storage, extra=""):
        path = self.folder / f"{name}.yml"
        path.write_text(f"version: 0.1\nlog: {{level: error}}\nstorage:\n{storage}\nhttp:\n  addr: 127.0.0.1:{port}\n"
                        f"{extra}")
        return self.spawn(name, registry.program(), "serve", str(path), OTEL_TRACES_EXPORTER="none")

    def secret(self, name, user, password, mode=0o600):
        """Later Printers have it as the credential `name`."""
        folder = self.folder / "credentials"
        folder.mkdir(exist_ok=True)
        path = folder / name
        path.write_text(f"{user}:{password}\n")
        path.chmod(mode)
        os.environ["CREDENTIALS_DIRECTORY"] = str(folder)

    def close(self):
        """Prints the logs, which pytest shows if the test has failed."""
        for process in (*Printer.started, *self.children):
            process.kill()
            process.wait()
        os.environ.pop("CREDENTIALS_DIRECTORY", None)
        for log in self.folder.glob("*.log"):
            print(f"--- {log.name}\n{log.read_text(errors='replace')[-6000:]}")
        shutil.rmtree(self.folder)


def without_stalls(test):
    """For a test that returns the result of Printer.stop(). It fails if a callback takes over 20 ms.

    Real-time priority keeps other processes from preempting a callback. The whole machine can still stall, so only a
    stall in each of three runs counts.
    """

    @functools.wraps(test)
    def repeated(stage, **fixtures):
        Printer.is_real_time = True
        for tries_left in reversed(range(3)):
            stalls, worst_ms, name = test(stage, **fixtures)
            if stalls == 0:
                return
            if tries_left:
                failure = f"{stalls} callbacks over 20 ms, the worst in {name}"
                report_repeat(f"probes {test.__name__}", float(worst_ms) / 1000, failure)
            stage.close()
            stage.folder.mkdir(mode=0o700)
        raise LabError(f"{name} took {worst_ms} ms")

    return repeated
